// SPDX-License-Identifier: Apache-2.0
package com.example.bookshop;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class SearchIT extends BookshopIT {

    @Test
    void a_new_book_is_found() {
        jdbc.update("insert into book values (1, 'Emma')");
        fanout.awaitCaughtUp();
        assertThat(index.titles()).containsExactly("Emma");
    }

    @Test
    void a_deleted_book_is_not_found() {
        jdbc.update("insert into book values (1, 'Emma'), (2, 'Ulysses')");
        jdbc.update("delete from book where id = 2");
        fanout.awaitCaughtUp();
        assertThat(index.titles()).containsExactly("Emma");
    }
}
