// SPDX-License-Identifier: Apache-2.0
package com.example.reference;

interface SearchIndex {
    void put(String id, Object document);

    void delete(String id);
}
