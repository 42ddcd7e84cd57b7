// SPDX-License-Identifier: Apache-2.0
package dev.fanout;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.Base64;
import java.util.List;
import java.util.Random;
import java.util.Set;
import java.util.UUID;
import org.junit.jupiter.api.Test;

class TokensTest {

    private final Random random = new Random(36);

    @Test
    void what_is_written_is_read_again() {
        for (long version : new long[] {1, 127, 128, 16_384, Long.MAX_VALUE}) {
            for (String tenant : List.of(EntityRef.DEFAULT_TENANT, "acme")) {
                Appended appended = new Appended(
                        new EntityRef(tenant, "asset", "Pumpe / 7 €"),
                        List.of(new Appended.Id(uuid(), version)),
                        Set.of("assets", "audit"),
                        false);
                assertThat(Tokens.read(appended.token())).contains(appended);
            }
        }
    }

    @Test
    void a_token_can_not_make_the_server_read_a_whole_history() {
        assertThat(Tokens.read(spanning(5, 1_005).token())).isPresent();
        assertThat(Tokens.read(spanning(5, 1_006).token())).isEmpty();
        assertThat(Tokens.read(spanning(5, 4).token())).isEmpty();
    }

    private Appended spanning(long first, long last) {
        List<Appended.Id> ends = List.of(new Appended.Id(uuid(), first), new Appended.Id(uuid(), last));
        return new Appended(EntityRef.of("asset", "42"), ends, Set.of("assets"), false);
    }

    @Test
    void a_token_is_short_and_fits_anywhere() {
        Appended appended =
                new Appended(EntityRef.of("asset", "42"), List.of(new Appended.Id(uuid(), 7)), Set.of("assets"), false);

        assertThat(appended.token()).hasSizeLessThan(64).matches("[A-Za-z0-9_-]+");
    }

    @Test
    void what_a_stranger_sends_is_a_token_or_nothing_and_never_an_error() {
        byte[] good = Base64.getUrlDecoder()
                .decode(new Appended(
                                EntityRef.of("asset", "42"),
                                List.of(new Appended.Id(uuid(), 300)),
                                Set.of("assets"),
                                false)
                        .token());
        for (int i = 0; i < 50_000; i++) {
            byte[] bytes = good.clone();
            bytes[random.nextInt(bytes.length)] = (byte) random.nextInt();
            int length = random.nextInt(bytes.length + 1);
            String text = Base64.getUrlEncoder().encodeToString(bytes).substring(0, length);
            assertThat(Tokens.read(text)).isNotNull();
        }
        assertThat(Tokens.read("a".repeat(1_000_000))).isEmpty();
        assertThat(Tokens.read("ä")).isEmpty();
    }

    @Test
    void a_token_that_was_cut_off_is_none() {
        String token = new Appended(
                        EntityRef.of("asset", "42"),
                        List.of(new Appended.Id(uuid(), 7)),
                        Set.of("assets", "audit"),
                        false)
                .token();
        for (int length = 0; length < token.length(); length++) {
            assertThat(Tokens.read(token.substring(0, length))).as("%s", length).isEmpty();
        }
    }

    private UUID uuid() {
        return new UUID(random.nextLong(), random.nextLong());
    }
}
