// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.runtime;

import dev.fanout.CodecException;
import dev.fanout.FanoutException;
import dev.fanout.OutageException;
import dev.fanout.internal.error.CauseChain;
import dev.fanout.internal.store.StoredCauses;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Formats a failure for operators: a summary line, then the cause chain with the first frames of application code.
 *
 * <p>The summary begins with the root cause, because tables cut the line and parked entities are grouped by its
 * beginning. Only fanout's own exceptions precede their root cause, because their messages name the remedy.
 *
 * <p>Every message passes {@link Throwables#text}. The causes of a decoding failure show only their class, because they
 * quote the value that failed to convert.
 */
public final class FailureText {

    /** Leaves room for a caller's prefix within the 4,000 characters that are stored. */
    private static final int MAX_LENGTH = 3_700;

    private static final int MAX_LEADING = 1_000;
    private static final int MAX_TRAILING = 250;
    private static final int MAX_EXCEPTIONS = 6;
    private static final int MAX_FRAMES = 5;
    private static final int MAX_RULE = 100;

    /** The platform, and the frameworks and clients that commonly lie between a handler and the failure. */
    private static final List<String> LIBRARIES = List.of(
            "java.",
            "javax.",
            "jakarta.",
            "jdk.",
            "sun.",
            "com.sun.",
            "kotlin.",
            "scala.",
            "org.springframework.",
            "org.postgresql.",
            "com.zaxxer.",
            "org.hibernate.",
            "org.jooq.",
            "org.jdbi.",
            "org.apache.",
            "com.fasterxml.",
            "tools.jackson.",
            "io.netty.",
            "io.grpc.",
            "io.lettuce.",
            "io.micrometer.",
            "redis.clients.",
            "org.opensearch.",
            "org.elasticsearch.",
            "co.elastic.",
            "software.amazon.",
            "reactor.",
            "okhttp3.");

    private record Link(Throwable exception, String text, boolean classOnly) {}

    private FailureText() {}

    /** Returns one line that names the root cause and the outermost exception. */
    public static String summary(Throwable failure) {
        return summary(links(failure));
    }

    /** Returns the summary, followed by the cause chain and frames on further lines. */
    public static String full(Throwable failure) {
        List<Link> links = links(failure);
        String summary = summary(links);
        int omitted = Math.max(0, links.size() - MAX_EXCEPTIONS);
        List<Link> shown = new ArrayList<>(links);
        shown.subList(1, 1 + omitted).clear();

        StringBuilder text = new StringBuilder(summary);
        Set<StackTraceElement> seen = new HashSet<>();
        for (int i = 0; i < shown.size(); i++) {
            // Each exception gets a share of the remaining room, so that a huge message cannot displace the root cause.
            int share = (MAX_LENGTH - text.length()) / (shown.size() - i);
            int end = text.length() + share;
            Link link = shown.get(i);
            if (i == 1 && omitted > 0) {
                text.append("\n(").append(omitted).append(" more in the chain)");
            }
            if (i > 0 || !link.text().equals(summary)) {
                String message = link.text().lines().limit(share).collect(Collectors.joining("\n    "));
                text.append(i == 0 ? "\n" : StoredCauses.CAUSED_BY).append(shortened(message, share * 2 / 3));
            }
            for (StackTraceElement frame : applicationFrames(link.exception())) {
                String line = StoredCauses.FRAME + format(frame);
                if (text.length() + line.length() > end) {
                    break;
                }
                if (seen.add(frame)) {
                    text.append(line);
                }
            }
        }
        return text.toString();
    }

    /** Adds the rule that makes a failure transient to its text. */
    public static String withRule(String text, String rule) {
        return text + StoredCauses.TRANSIENT_RULE + shortened(firstLine(rule), MAX_RULE);
    }

    /** Returns whether a stored text is that of a transient failure or a declared outage. */
    public static boolean isTransient(String text) {
        return text.contains(StoredCauses.TRANSIENT_RULE) || text.contains(OutageException.class.getName());
    }

    /** Returns the summary line of a stored text, followed by its rule if it has one. */
    public static String statusLine(String text) {
        int rule = text.lastIndexOf(StoredCauses.TRANSIENT_RULE);
        return firstLine(text)
                + (rule < 0
                        ? ""
                        : " " + StoredCauses.TRANSIENT_TAG
                                + firstLine(text.substring(rule + StoredCauses.TRANSIENT_RULE.length())) + "]");
    }

    /** Returns the summary line of a stored text. */
    public static String firstLine(String text) {
        return text.lines().findFirst().orElse("");
    }

    /** Returns the summary of a stored text that has a cause chain or frames, and any other text whole. */
    public static String withoutChain(String text) {
        return text.contains(StoredCauses.FRAME)
                        || text.contains(StoredCauses.CAUSED_BY)
                        || text.contains(StoredCauses.TRANSIENT_RULE)
                ? firstLine(text)
                : text;
    }

    private static List<Link> links(Throwable failure) {
        List<Link> links = new ArrayList<>();
        boolean classOnly = false;
        for (Throwable link : CauseChain.of(failure)) {
            links.add(new Link(link, classOnly ? link.getClass().getName() : Throwables.text(link), classOnly));
            classOnly |= link instanceof CodecException || Throwables.hasQuotingCauses(link);
        }
        return links;
    }

    private static String summary(List<Link> links) {
        // A wrapper without a message of its own, such as new RuntimeException(cause), adds nothing.
        List<Link> informative = new ArrayList<>();
        for (int i = 0; i < links.size() && !links.get(i).classOnly(); i++) {
            Link link = links.get(i);
            if (i + 1 == links.size() || !repeats(link, links.get(i + 1))) {
                informative.add(link);
            }
        }
        Link outer = informative.isEmpty() ? links.getFirst() : informative.getFirst();
        if (informative.size() <= 1) {
            return rootLine(outer, MAX_LEADING);
        }
        Link root = informative.getLast();
        if (!(outer.exception() instanceof FanoutException)) {
            return rootLine(root, MAX_LEADING) + " (wrapped in " + line(outer, MAX_TRAILING) + ")";
        }
        String own = line(outer, MAX_LEADING);
        String cause = rootLine(root, MAX_TRAILING);
        return own.contains(cause.substring(cause.indexOf(' ') + 1)) ? own : own + " (caused by " + cause + ")";
    }

    private static boolean repeats(Link wrapper, Link cause) {
        return !cause.classOnly()
                && wrapper.text().equals(wrapper.exception().getClass().getName() + ": " + cause.text());
    }

    /** Spring's {@code MailSendException} has no cause, and holds the mail server's reply on a later line of its message. */
    private static String rootLine(Link root, int maxLength) {
        String text = root.text().replaceFirst("^(.*);\\R\\s*+nested exception is:\\s*+(.+)", "$2 (wrapped in $1)");
        return line(new Link(root.exception(), text, root.classOnly()), maxLength);
    }

    private static String line(Link link, int maxLength) {
        // Some messages begin with a line break.
        String text = link.text().replaceFirst("^([\\w.$]++:)\\s++", "$1 ");
        return shortened(firstLine(text), maxLength);
    }

    /** Returns the first frames above the engine's call that belong to neither a known library nor fanout. */
    private static List<StackTraceElement> applicationFrames(Throwable exception) {
        List<StackTraceElement> frames = new ArrayList<>();
        for (StackTraceElement frame : stackTrace(exception)) {
            String type = frame.getClassName();
            boolean engine = type.startsWith("dev.fanout.") && type.contains(".internal.");
            if (frames.size() == MAX_FRAMES
                    || (engine && !frames.isEmpty())
                    || type.equals(WorkerRunner.class.getName())) {
                break;
            }
            boolean api = type.startsWith("dev.fanout.") && type.lastIndexOf('.') == "dev.fanout".length();
            if (!engine && !api && LIBRARIES.stream().noneMatch(type::startsWith)) {
                frames.add(frame);
            }
        }
        return frames;
    }

    private static List<StackTraceElement> stackTrace(Throwable exception) {
        try {
            return Stream.of(exception.getStackTrace()).filter(Objects::nonNull).toList();
        } catch (RuntimeException | StackOverflowError broken) {
            return List.of();
        }
    }

    /** Omits the class loader and module, which {@link StackTraceElement#toString} includes. */
    private static String format(StackTraceElement frame) {
        @Nullable String file = frame.getFileName();
        String source = file == null ? "Unknown Source" : file;
        return frame.getClassName() + "." + frame.getMethodName() + "(" + source
                + (frame.getLineNumber() > 0 ? ":" + frame.getLineNumber() : "") + ")";
    }

    /** Cuts a text to a length that includes the closing dots, and splits no surrogate pair. */
    public static String shortened(String text, int maxLength) {
        if (text.length() <= maxLength) {
            return text;
        }
        int end = maxLength - 3;
        return text.substring(0, Character.isHighSurrogate(text.charAt(end - 1)) ? end - 1 : end) + "...";
    }
}
