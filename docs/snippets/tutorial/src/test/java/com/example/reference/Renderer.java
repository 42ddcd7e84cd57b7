// SPDX-License-Identifier: Apache-2.0
package com.example.reference;

interface Renderer {
    void render(String id);
}
