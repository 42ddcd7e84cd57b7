// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import dev.fanout.spi.Layout;
import java.io.ByteArrayOutputStream;
import java.io.PrintStream;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.Test;

class StrangersTest {

    private static final Layout NOTHING_ATTACHED = new Layout(List.of(), List.of());

    @Test
    void a_declared_child_that_is_detached_is_told_of_once() {
        Strangers strangers = new Strangers(Set.of("search"));

        assertThat(logged(strangers, "search")).contains("WARN", "child=search");
        assertThat(logged(strangers, "search")).isEmpty();
    }

    @Test
    void a_layout_that_may_be_older_than_a_child_says_nothing_of_it() {
        Strangers strangers = new Strangers(Set.of());

        assertThat(logged(strangers, "late")).isEmpty();
        assertThat(logged(strangers, "late")).contains("WARN", "child=late");
    }

    private static String logged(Strangers strangers, String declared) {
        PrintStream before = System.err;
        ByteArrayOutputStream log = new ByteArrayOutputStream();
        System.setErr(new PrintStream(log, true, UTF_8));
        try {
            strangers.compare(NOTHING_ATTACHED, Set.of(declared));
        } finally {
            System.setErr(before);
        }
        return log.toString(UTF_8);
    }
}
