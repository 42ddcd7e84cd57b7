// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.cluster;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import dev.fanout.internal.store.Layout;
import java.io.ByteArrayOutputStream;
import java.io.PrintStream;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.Test;

class DeclarationDriftMonitorTest {

    private static final Layout NOTHING_ATTACHED = new Layout(List.of(), List.of());

    @Test
    void a_declared_child_that_is_detached_is_told_of_once() {
        DeclarationDriftMonitor declarationDriftMonitor = new DeclarationDriftMonitor(Set.of("search"));

        assertThat(logged(declarationDriftMonitor, "search")).contains("WARN", "child=search");
        assertThat(logged(declarationDriftMonitor, "search")).isEmpty();
    }

    @Test
    void a_layout_that_may_be_older_than_a_child_says_nothing_of_it() {
        DeclarationDriftMonitor declarationDriftMonitor = new DeclarationDriftMonitor(Set.of());

        assertThat(logged(declarationDriftMonitor, "late")).isEmpty();
        assertThat(logged(declarationDriftMonitor, "late")).contains("WARN", "child=late");
    }

    private static String logged(DeclarationDriftMonitor declarationDriftMonitor, String declared) {
        PrintStream before = System.err;
        ByteArrayOutputStream log = new ByteArrayOutputStream();
        System.setErr(new PrintStream(log, true, UTF_8));
        try {
            declarationDriftMonitor.compare(NOTHING_ATTACHED, Set.of(declared));
        } finally {
            System.setErr(before);
        }
        return log.toString(UTF_8);
    }
}
