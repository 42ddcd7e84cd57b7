// SPDX-License-Identifier: Apache-2.0
package dev.fanout.examples.jdkcatalog;

import dev.fanout.Event;
import dev.fanout.Generations;
import dev.fanout.Outcome;
import dev.fanout.Projection;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Stream;

/** The index in numbered copies, each a directory: one is searched, and beside it the next may be filled. */
final class IndexCopies implements Projection, Generations<Projection>, AutoCloseable {

    private final Path directory;
    private final Map<Integer, SearchIndex> copies = new ConcurrentHashMap<>();
    private volatile int serving;

    IndexCopies(Path directory) {
        this.directory = directory;
    }

    static Path path(Path directory, int generation) {
        return directory.resolve(Integer.toString(generation));
    }

    /** The newest copy on disk: the one that serves, unless it is still being filled. */
    static Path newest(Path directory) throws IOException {
        try (Stream<Path> all = Files.list(directory)) {
            return all.max(Comparator.comparingInt(
                            copy -> Integer.parseInt(copy.getFileName().toString())))
                    .orElseThrow();
        }
    }

    /** The copy that searches are to use. */
    SearchIndex serving() {
        return open(serving);
    }

    @Override
    public Outcome apply(Event event) throws IOException {
        return open(0).apply(event);
    }

    @Override
    public List<Outcome> apply(List<Event> slab) throws IOException {
        return open(0).apply(slab);
    }

    @Override
    public void reset() throws IOException {
        open(0).reset();
    }

    @Override
    public SearchIndex open(int generation) {
        return copies.computeIfAbsent(generation, number -> new SearchIndex(path(directory, number)));
    }

    @Override
    public void activate(int generation) {
        serving = generation;
    }

    /** Closes it. Its files would go, too, if the example did not compare them with the new ones. */
    @Override
    public void drop(int generation) throws IOException {
        open(generation).close();
    }

    @Override
    public void close() throws IOException {
        for (SearchIndex copy : copies.values()) {
            copy.close();
        }
    }
}
