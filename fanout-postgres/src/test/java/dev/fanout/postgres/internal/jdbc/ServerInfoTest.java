// SPDX-License-Identifier: Apache-2.0
package dev.fanout.postgres.internal.jdbc;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.fanout.StartRefusedException;
import org.junit.jupiter.api.Test;

/** What can't be started here for a test: an old server. */
class ServerInfoTest {

    @Test
    void a_server_older_than_15_is_refused_with_its_version() {
        assertThatThrownBy(serverInfo(140_013, false)::check)
                .isInstanceOf(StartRefusedException.class)
                .hasMessageContaining("14.13")
                .hasMessageContaining("upgrade");
    }

    @Test
    void sessions_that_are_read_only_are_refused_with_their_role() {
        assertThatThrownBy(serverInfo(170_011, true)::check)
                .isInstanceOf(StartRefusedException.class)
                .hasMessageContaining("role shop");
    }

    @Test
    void the_oldest_supported_primary_is_taken() {
        ServerInfo oldest = serverInfo(150_000, false);
        assertThat(oldest.check()).isSameAs(oldest);
    }

    private static ServerInfo serverInfo(int version, boolean readOnly) {
        String shown = version / 10_000 + "." + version % 10_000;
        return new ServerInfo(version, shown, readOnly, "shop", true, true, true);
    }
}
