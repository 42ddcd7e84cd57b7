// SPDX-License-Identifier: Apache-2.0
package dev.fanout.testkit.internal;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import org.junit.jupiter.api.Test;

class SharedMemoryTest {

    private static final String TITLE =
            "       key      shmid perms                  size  cpid  lpid nattch   uid   gid";
    private static final List<String> SERVER =
            List.of("15169", "/data", "1766003253", "36775", "", "127.0.0.1", " 16042017     32821", "ready   ");

    @Test
    void a_block_is_free_once_nobody_is_attached_or_it_is_gone() {
        assertThat(SharedMemory.isAttached(SERVER, List.of(TITLE, block(32821, 3))))
                .isTrue();
        assertThat(SharedMemory.isAttached(SERVER, List.of(TITLE, block(32821, 0), block(7, 3))))
                .isFalse();
        assertThat(SharedMemory.isAttached(SERVER, List.of(TITLE))).isFalse();
    }

    @Test
    void a_server_that_never_got_that_far_has_none() {
        assertThat(SharedMemory.isAttached(SERVER.subList(0, 5), List.of(TITLE, block(32821, 3))))
                .isFalse();
    }

    private static String block(int id, int attached) {
        return "  16042017 %10d   600                    56 15160 15169 %5d     0     0".formatted(id, attached);
    }
}
