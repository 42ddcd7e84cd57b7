// SPDX-License-Identifier: Apache-2.0
package testlog;

import java.io.FileDescriptor;
import java.io.FileOutputStream;
import java.io.OutputStream;
import java.io.PrintStream;
import java.nio.charset.Charset;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.ConcurrentHashMap;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.platform.engine.TestExecutionResult;
import org.junit.platform.launcher.TestExecutionListener;
import org.junit.platform.launcher.TestIdentifier;

/**
 * Prints the cause, log and stack trace of a failed test, while Surefire sends all other output to files. The parent pom
 * adds this listener to the tests of every module. It is outside {@code dev.fanout}, which the architecture tests scan.
 */
public final class FailureLogListener implements TestExecutionListener {

    private static final boolean QUIET = Boolean.getBoolean("fanout.test.quiet");

    /** Surefire redirects {@code System.err}, but copies the process's own error stream to the console. */
    private static final PrintStream CONSOLE =
            new PrintStream(new FileOutputStream(FileDescriptor.err), true, Charset.defaultCharset());

    private static final Pattern LINE = Pattern.compile(".{1,200}");

    private static final RingBuffer RECENT = new RingBuffer();
    private static boolean recording;

    private final Map<TestIdentifier, Long> starts = new ConcurrentHashMap<>();

    @Override
    public void executionStarted(TestIdentifier test) {
        if (QUIET) {
            startRecording();
            starts.put(test, RECENT.position());
        }
    }

    @Override
    public void executionFinished(TestIdentifier test, TestExecutionResult result) {
        Long start = starts.remove(test);
        if (start != null && result.getStatus() == TestExecutionResult.Status.FAILED) {
            // One write, so that the output of other modules cannot separate the cause from the test's name.
            CONSOLE.println("FAILED: " + test.getUniqueId()
                    + result.getThrowable().map(FailureLogListener::summary).orElse(""));
            CONSOLE.println("Its log ends as follows. The whole log is in target/surefire-reports.");
            CONSOLE.println(RECENT.since(start));
            result.getThrowable().ifPresent(failure -> failure.printStackTrace(CONSOLE));
        }
    }

    /** Returns the exception and its root cause in at most 12 lines, for readers who see only an excerpt. */
    private static String summary(Throwable failure) {
        return wrapped(failure.toString())
                + Stream.iterate(failure.getCause(), Objects::nonNull, Throwable::getCause)
                        .limit(100) // causes can form a cycle
                        .reduce((outer, inner) -> inner)
                        .map(root -> wrapped("Root cause: " + root))
                        .orElse("");
    }

    private static String wrapped(String message) {
        return LINE.matcher(message.replaceAll("\\s+", " "))
                .results()
                .limit(6)
                .map(line -> "\n    " + line.group())
                .collect(Collectors.joining());
    }

    /** Runs with the first test, because Surefire may replace the streams after it has created the listeners. */
    private static synchronized void startRecording() {
        if (!recording) {
            recording = true;
            System.setOut(recorded(System.out));
            System.setErr(recorded(System.err));
        }
    }

    private static PrintStream recorded(PrintStream target) {
        OutputStream both = new OutputStream() {
            @Override
            public void write(int value) {
                write(new byte[] {(byte) value}, 0, 1);
            }

            @Override
            public void write(byte[] bytes, int offset, int length) {
                RECENT.add(bytes, offset, length);
                target.write(bytes, offset, length);
            }
        };
        // Surefire decodes bytes with the default charset.
        return new PrintStream(both, true, Charset.defaultCharset());
    }

    private static final class RingBuffer {

        private final byte[] ring = new byte[32 * 1024];
        private long position;

        synchronized long position() {
            return position;
        }

        synchronized void add(byte[] bytes, int offset, int length) {
            for (int i = 0; i < length; i++) {
                ring[(int) (position++ % ring.length)] = bytes[offset + i];
            }
        }

        synchronized String since(long start) {
            byte[] bytes = new byte[(int) Math.min(position - start, ring.length)];
            for (int i = 0; i < bytes.length; i++) {
                bytes[i] = ring[(int) ((position - bytes.length + i) % ring.length)];
            }
            return new String(bytes, Charset.defaultCharset());
        }
    }
}
