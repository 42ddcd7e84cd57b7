// SPDX-License-Identifier: Apache-2.0
package dev.fanout.spring.boot.transaction;

import jakarta.persistence.Entity;
import jakarta.persistence.Id;
import jakarta.persistence.Table;

@Entity
@Table(name = "account")
public class Account {

    @Id
    private String id;

    private int balance;

    protected Account() {}

    Account(String id, int balance) {
        this.id = id;
        this.balance = balance;
    }

    public int add(int amount) {
        balance += amount;
        return balance;
    }
}
