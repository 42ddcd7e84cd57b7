// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.runtime;

import static org.assertj.core.api.Assertions.assertThat;

import dev.fanout.CodecException;
import dev.fanout.OutageException;
import dev.fanout.internal.store.Causes;
import java.net.ConnectException;
import java.util.concurrent.CompletionException;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class FailureTextTest {

    private static final String ENGINE = "dev.fanout.internal.delivery.ProjectionInvoker";

    @Test
    void the_summary_begins_with_the_root_cause_and_application_frames_follow() {
        Throwable root = thrownIn(
                new IllegalArgumentException("mapping rejects field price"),
                "java.util.Objects",
                "org.opensearch.Client",
                "com.shop.Index",
                "com.shop.Search",
                "dev.fanout.Projection",
                ENGINE,
                "com.shop.Threads");
        Throwable failure = thrownIn(new RuntimeException("indexing failed", root), "com.shop.Search", ENGINE);

        assertThat(FailureText.full(failure).lines())
                .containsExactly(
                        "java.lang.IllegalArgumentException: mapping rejects field price"
                                + " (wrapped in java.lang.RuntimeException: indexing failed)",
                        "java.lang.RuntimeException: indexing failed",
                        "  at com.shop.Search.run(Source.java:7)",
                        "Caused by: java.lang.IllegalArgumentException: mapping rejects field price",
                        "  at com.shop.Index.run(Source.java:7)");
    }

    @Test
    void a_single_exception_is_not_repeated_and_has_at_most_five_frames() {
        String[] classes =
                IntStream.range(0, 50).mapToObj(i -> "com.shop.C" + i).toArray(String[]::new);

        assertThat(FailureText.full(thrownIn(new IllegalStateException("down"), classes))
                        .lines())
                .hasSize(6)
                .startsWith("java.lang.IllegalStateException: down", "  at com.shop.C0.run(Source.java:7)");
    }

    @Test
    void the_summary_omits_wrappers_without_a_message_and_later_lines() {
        Throwable failure = new CompletionException(new IllegalStateException("\nrefused\n  Detail: row 7"));

        assertThat(FailureText.summary(failure)).isEqualTo("java.lang.IllegalStateException: refused");
        assertThat(FailureText.full(failure)).contains("Detail: row 7");
    }

    @Test
    void the_summary_begins_with_a_mail_servers_reply_that_only_the_message_nests() {
        // Spring's MailSendException has no cause, and prints Jakarta Mail's exceptions in this form.
        String message =
                "Failed messages: Invalid Addresses;\n  nested exception is:\n\tAddressFailed: 550 no such user";
        Throwable failure = new RuntimeException(message + "\r\n; message exceptions (1) are:\n" + message);

        assertThat(FailureText.firstLine(FailureText.full(failure)))
                .isEqualTo("AddressFailed: 550 no such user"
                        + " (wrapped in java.lang.RuntimeException: Failed messages: Invalid Addresses)");
        assertThat(FailureText.summary(new IllegalStateException("no mail", failure)))
                .startsWith("AddressFailed: 550 no such user");
        assertThat(FailureText.summary(new RuntimeException(message + "x".repeat(50_000))))
                .hasSize(1_000);
    }

    @Test
    void a_message_of_fanout_precedes_its_root_cause() {
        Throwable root = new ConnectException("refused");

        assertThat(FailureText.summary(new OutageException("the index is down", root)))
                .isEqualTo("dev.fanout.OutageException: the index is down (caused by " + root + ")");
        assertThat(FailureText.summary(new OutageException("no index (refused)", root)))
                .isEqualTo("dev.fanout.OutageException: no index (refused)");
    }

    @Test
    void the_causes_of_a_decoding_failure_show_only_their_class() {
        Throwable failure = new RuntimeException("outer", new CodecException("bad", new NumberFormatException("4111")));

        assertThat(FailureText.full(failure))
                .startsWith("dev.fanout.CodecException: bad")
                .contains("NumberFormatException")
                .doesNotContain("4111");
    }

    @Test
    void a_long_chain_of_huge_messages_keeps_the_root_cause_and_its_frame() {
        Throwable failure = thrownIn(new IllegalStateException("root\0" + "🙂".repeat(50_000)), "com.shop.Index");
        for (int i = 0; i < 40; i++) {
            failure = thrownIn(new RuntimeException("x".repeat(5_000) + "\n".repeat(5_000), failure), "com.shop.C" + i);
        }
        String text = FailureText.full(failure);

        assertThat(text).hasSizeLessThanOrEqualTo(3_700).contains("(35 more in the chain)");
        assertThat(Causes.storable(text))
                .isEqualTo(text.replace('\0', '\uFFFD'))
                .startsWith("java.lang.IllegalStateException: root")
                .endsWith("at com.shop.Index.run(Source.java:7)");
    }

    @Test
    void cyclic_chains_and_exceptions_whose_methods_throw_are_described() {
        Exception first = new Exception("first");
        first.initCause(new Exception("second", first));

        assertThat(FailureText.full(first)).containsOnlyOnce("Caused by");
        assertThat(FailureText.full(new Broken())).isEqualTo(Broken.class.getName());
    }

    private static Throwable thrownIn(Throwable failure, String... classes) {
        failure.setStackTrace(Stream.of(classes)
                .map(type -> new StackTraceElement(type, "run", "Source.java", 7))
                .toArray(StackTraceElement[]::new));
        return failure;
    }

    private static final class Broken extends RuntimeException {
        private static final long serialVersionUID = 1L;

        @Override
        public String getMessage() {
            throw new IllegalStateException();
        }

        @Override
        public synchronized Throwable getCause() {
            throw new IllegalStateException();
        }

        @Override
        public StackTraceElement[] getStackTrace() {
            throw new IllegalStateException();
        }
    }
}
