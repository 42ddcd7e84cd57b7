// SPDX-License-Identifier: Apache-2.0
package dev.fanout.benchmarks;

import dev.fanout.benchmarks.Ways.Address;
import dev.fanout.testkit.TestDatabase;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import org.apache.lucene.document.IntPoint;
import org.apache.lucene.index.DirectoryReader;
import org.apache.lucene.search.IndexSearcher;
import org.apache.lucene.search.SearcherManager;
import org.apache.lucene.store.FSDirectory;
import org.apache.lucene.util.IOUtils;

/** Compares fanout with Hibernate Search. The same reader observes the committed Lucene index of each. */
final class SearchComparison implements DocumentsFigure.Part {

    private enum Library {
        FANOUT,
        HIBERNATE
    }

    /** Each change sets a new price, by which the reader finds it. */
    private int lastPrice = 1_000;

    @Override
    public void measure(Bench bench, ProductDatabases databases) throws SQLException {
        Form form = bench.form();
        int products = form.documents().sizes().get(0);
        List<Library> libraries = List.of(Library.values());
        // These smaller backfills also warm the JVM up for the timed ones.
        try (TestDatabase first = databases.copy(products / 10);
                TestDatabase second = databases.copy(products / 10);
                Index fanout = new Index(Library.FANOUT, first, true);
                Index hibernate = new Index(Library.HIBERNATE, second, true)) {
            fanout.backfill(products / 10);
            hibernate.backfill(products / 10);
            report(
                    bench,
                    "latency",
                    "ms",
                    Rounds.afterWarmUp(
                            form.rounds(),
                            libraries,
                            library -> latency(library == Library.FANOUT ? fanout : hibernate, form.samples())));
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        report(
                bench,
                "backfill",
                "documents/s",
                Rounds.alternate(form.documents().backfills(), libraries, library -> {
                    try (TestDatabase database = databases.copy(products);
                            Index index = new Index(library, database, false)) {
                        return index.backfill(products);
                    } catch (IOException e) {
                        throw new UncheckedIOException(e);
                    }
                }));
    }

    private static void report(Bench bench, String figure, String unit, Rounds<Library> rounds) {
        String name = "documents.search." + figure;
        bench.figures().add(name + ".ratio", rounds.medianRatio(Library.FANOUT, Library.HIBERNATE), "x");
        bench.figures().add(name + ".fanout", rounds.median(Library.FANOUT), unit);
        bench.figures().add(name + ".hibernate", rounds.median(Library.HIBERNATE), unit);
    }

    /** Returns the median milliseconds from the database's commit to Lucene's, at 50 changes a second. */
    private double latency(Index index, int samples) throws SQLException {
        Map<Integer, Long> pending = new HashMap<>();
        List<Double> millis = new ArrayList<>();
        SplittableRandom random = new SplittableRandom(1);
        try (FSDirectory directory = index.open();
                SearcherManager searchers = new SearcherManager(directory, null)) {
            long due = System.nanoTime();
            int written = 0;
            while (millis.size() < samples) {
                if (written < samples && System.nanoTime() - due >= 0) {
                    index.indexer.setPrice(++written, ++lastPrice);
                    pending.put(lastPrice, System.nanoTime());
                    due += (long) (random.nextExponential() * DocumentLatency.MEAN_PAUSE_NANOS);
                } else if (System.nanoTime() - due > Duration.ofMinutes(5).toNanos()) {
                    throw new IllegalStateException(pending.size() + " changes have not reached the index");
                }
                Bench.pause(Duration.ofMillis(1));
                if (!pending.isEmpty()) {
                    collect(searchers, pending, millis);
                }
            }
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        return Statistics.median(millis);
    }

    private static void collect(SearcherManager searchers, Map<Integer, Long> pending, List<Double> millis)
            throws IOException {
        searchers.maybeRefreshBlocking();
        IndexSearcher searcher = searchers.acquire();
        try {
            for (Map.Entry<Integer, Long> change : Map.copyOf(pending).entrySet()) {
                if (searcher.count(IntPoint.newExactQuery("price", change.getKey())) > 0) {
                    millis.add((System.nanoTime() - change.getValue()) / 1e6);
                    pending.remove(change.getKey());
                }
            }
        } finally {
            searchers.release(searcher);
        }
    }

    /** A temporary directory, and the library that writes to it. */
    private static final class Index implements AutoCloseable {
        private final Path root;
        private final ProductIndexer indexer;

        Index(Library library, TestDatabase database, boolean followsChanges) throws IOException {
            root = Files.createTempDirectory("fanout-lucene");
            indexer = library == Library.FANOUT
                    ? new FanoutIndexer(Address.of(database), root)
                    : new HibernateSearchIndexer(Address.of(database), root, followsChanges);
        }

        FSDirectory open() throws IOException {
            return FSDirectory.open(root.resolve(ProductIndexer.INDEX));
        }

        /** Returns the documents per second, after checking that every product has its text and keyword fields. */
        double backfill(int products) throws IOException {
            long start = System.nanoTime();
            indexer.backfill(products);
            double rate = products * 1e9 / (System.nanoTime() - start);
            try (FSDirectory directory = open();
                    DirectoryReader reader = DirectoryReader.open(directory)) {
                for (String field : List.of("name", "description", "brand.name", "tags")) {
                    if (reader.getDocCount(field) != products) {
                        throw new IllegalStateException(reader.getDocCount(field) + " documents have the field " + field
                                + " instead of " + products);
                    }
                }
            }
            return rate;
        }

        @Override
        public void close() throws IOException {
            indexer.close();
            IOUtils.rm(root);
        }
    }
}
