// SPDX-License-Identifier: Apache-2.0
package dev.fanout.spring.boot.transaction;

import org.springframework.data.repository.CrudRepository;

interface Accounts extends CrudRepository<Account, String> {}
