// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.admin;

import dev.fanout.FanoutException;
import dev.fanout.Inspector.Published;
import dev.fanout.Inspector.Tail;
import dev.fanout.internal.engine.Engine;
import dev.fanout.internal.store.Layout;
import dev.fanout.internal.store.Layout.PartitionSet;
import dev.fanout.internal.store.Leases.Survey;
import dev.fanout.internal.store.LogRecord;
import dev.fanout.internal.store.StreamPartition;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/**
 * Reads one page of a stream's records across its partitions, up to the heads of one snapshot.
 *
 * <p>A position is the stream's number followed by the next position in each partition, separated by dots. Partitions
 * that a later repartition adds start at 0. The incarnation and the latest publication time of the passed records, in
 * microseconds, follow after underscores; positions that older releases returned lack them. A record that precedes the position
 * and was published after that time has replaced one that a server crash lost.
 */
final class TailReader {

    private static final Comparator<Published> OLDEST_FIRST = Comparator.comparing(Published::at)
            .thenComparingInt(Published::partition)
            .thenComparingLong(Published::position);

    private static final Pattern SUFFIX = Pattern.compile("_([0-9]{1,5})_([0-9]{1,18})$");

    /** Stands for the publication time of a position that lacks it. */
    private static final long UNKNOWN = Long.MAX_VALUE;

    private final Engine<?> engine;
    private final Layout.Stream stream;
    private final long[] heads;
    private final int limit;
    private final int incarnation;
    private long publishedUpTo;
    private boolean gap;

    private TailReader(Engine<?> engine, Survey survey, Layout.Stream stream, int limit) {
        this.engine = engine;
        this.stream = stream;
        this.heads = IntStream.range(0, stream.partitions())
                .mapToLong(partition -> survey.heads().getOrDefault(new StreamPartition(stream.no(), partition), 0L))
                .toArray();
        this.incarnation = survey.incarnation().no();
        this.limit = Math.min(limit, engine.engineConfig().settings().slabRecords());
    }

    static Tail read(Engine<?> engine, String name, String from, int limit) {
        if (limit < 1) {
            throw new IllegalArgumentException("limit " + limit + "; use 1 or more");
        }
        Survey survey = engine.requireOpen().leases().survey();
        Layout.Stream stream = requireStream(survey.layout(), name);
        TailReader reader = new TailReader(engine, survey, stream, limit);
        return from.isEmpty() ? reader.latest() : reader.following(reader.parse(from));
    }

    static Layout.Stream requireStream(Layout layout, String name) {
        return layout.stream(name)
                .orElseThrow(() -> new IllegalArgumentException("there is no stream '" + FanoutException.oneLine(name)
                        + "'; there are " + layout.streamNames()));
    }

    private Tail latest() {
        List<Published> page = new ArrayList<>();
        for (int index = stream.setSizes().size() - 1; index >= 0 && page.size() < limit; index--) {
            page.addAll(0, latest(stream.set(index), limit - page.size()));
        }
        return new Tail(page, format(heads, page));
    }

    private List<Published> latest(PartitionSet set, int count) {
        List<Published> kept = new ArrayList<>();
        for (int partition = set.first(); partition < set.end(); partition++) {
            // The byte limit can end a read before the head.
            List<Published> slab = read(partition, Math.max(0, heads[partition] - count), count);
            while (!slab.isEmpty()) {
                kept.addAll(slab);
                slab = read(partition, slab.getLast().position() + 1, count);
            }
            kept.sort(OLDEST_FIRST);
            kept.subList(0, Math.max(0, kept.size() - count)).clear();
        }
        return kept;
    }

    /** Finishes each partition set before it reads the next, which preserves the order per entity. */
    private Tail following(long[] positions) {
        List<Published> page = new ArrayList<>();
        for (int index = 0; index < stream.setSizes().size() && page.size() < limit; index++) {
            PartitionSet set = stream.set(index);
            page.addAll(advance(set, positions, limit - page.size()));
            if (IntStream.range(set.first(), set.end()).anyMatch(at -> positions[at] < heads[at])) {
                break;
            }
        }
        if (gap || publishedUpTo == UNKNOWN) {
            publishedUpTo = latestBefore(positions);
        }
        return new Tail(page, format(positions, page), gap);
    }

    /** Reads the latest publication time of the records that directly precede the positions. */
    private long latestBefore(long[] positions) {
        return IntStream.range(0, positions.length)
                .filter(partition -> positions[partition] > 0)
                .mapToObj(partition -> read(partition, positions[partition] - 1, 1))
                .flatMap(List::stream)
                .mapToLong(TailReader::micros)
                .reduce(0, Math::max);
    }

    /** Returns a set's oldest unread records, and moves the positions past them. */
    private List<Published> advance(PartitionSet set, long[] positions, int count) {
        List<Published> kept = new ArrayList<>();
        for (int partition = set.first(); partition < set.end(); partition++) {
            List<Published> batch = read(partition, positions[partition], count);
            // Also moves a position back that a database restore has left beyond the head.
            long retained =
                    batch.isEmpty() ? heads[partition] : batch.getFirst().position();
            gap |= retained != positions[partition] || (!batch.isEmpty() && wasReplaced(partition, retained - 1));
            positions[partition] = retained;
            kept.addAll(batch);
            kept.sort(OLDEST_FIRST);
            kept.subList(Math.min(count, kept.size()), kept.size()).clear();
        }
        kept.forEach(record -> positions[record.partition()] = record.position() + 1);
        return kept;
    }

    private boolean wasReplaced(int partition, long position) {
        if (position < 0) {
            return false;
        }
        return read(partition, position, 1).stream()
                .anyMatch(record -> record.position() == position && micros(record) > publishedUpTo);
    }

    private static long micros(Published record) {
        return ChronoUnit.MICROS.between(Instant.EPOCH, record.at());
    }

    private List<Published> read(int partition, long from, int count) {
        if (from >= heads[partition]) {
            return List.of();
        }
        long bytes = engine.engineConfig().settings().slabBytes();
        List<LogRecord> records = engine.store()
                .log()
                .read(new StreamPartition(stream.no(), partition), from, count, bytes, Duration.ZERO)
                .records();
        return records.stream()
                .filter(record -> record.position() < heads[partition])
                .map(record -> new Published(
                        partition,
                        record.position(),
                        record.committedAt(),
                        engine.engineConfig().upcasters().upcastOrStored(record.event())))
                .toList();
    }

    private String format(long[] positions, List<Published> page) {
        long latest = page.stream().mapToLong(TailReader::micros).reduce(publishedUpTo, Math::max);
        return stream.no() + "."
                + Arrays.stream(positions).mapToObj(Long::toString).collect(Collectors.joining("."))
                + "_" + incarnation + "_" + latest;
    }

    private long[] parse(String from) {
        Matcher suffix = SUFFIX.matcher(from);
        boolean hasSuffix = suffix.find();
        gap = hasSuffix && Integer.parseInt(suffix.group(1)) != incarnation;
        publishedUpTo = hasSuffix ? Long.parseLong(suffix.group(2)) : UNKNOWN;
        String[] parts = (hasSuffix ? from.substring(0, suffix.start()) : from).split("\\.", -1);
        boolean valid = parts.length > 1
                && parts.length <= heads.length + 1
                && parts[0].equals(Integer.toString(stream.no()))
                && Arrays.stream(parts).allMatch(part -> part.matches("[0-9]{1,18}"));
        if (!valid) {
            throw new IllegalArgumentException("'" + FanoutException.oneLine(from) + "' is not a position in stream '"
                    + stream.name() + "': pass next() of the previous page, or an empty string");
        }
        return Arrays.copyOf(
                Arrays.stream(parts).skip(1).mapToLong(Long::parseLong).toArray(), heads.length);
    }
}
