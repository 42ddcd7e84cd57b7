// SPDX-License-Identifier: Apache-2.0
package dev.fanout.opensearch;

import static dev.fanout.opensearch.RestApi.JSON;

import dev.fanout.OutageException;
import dev.fanout.internal.ownership.ManagedStore;
import dev.fanout.internal.ownership.StoreOwnership;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Keeps the owners in the mapping of the serving index, or for an existing index in that of the {@link Deletions}.
 *
 * <p>Also records which database or test created the index, and which have written to it. By this record, tests share and empty
 * their own indexes, and shards follow each other's rebuilds.
 */
final class IndexOwnership extends ManagedStore {

    static final String TEST = "test";

    private static final Logger LOG = LoggerFactory.getLogger(IndexOwnership.class);

    private static final String PREFIX = "another index name (in Spring Boot, set fanout.index-prefix";

    private final RestApi api;
    private final String name;
    private final Indexes indexes;
    private final GenerationCheck generations;

    private volatile List<String> others = List.of();
    private volatile boolean isFromTest;
    private volatile @Nullable Child child;

    /** The record as {@link #claim} has last read it. */
    private volatile IndexMeta recorded = IndexMeta.NONE;

    private volatile int active = Indexes.NONE;

    IndexOwnership(RestApi api, String name, Indexes indexes, boolean rebuildsOnChange, boolean isShared) {
        super("the index '" + name + "'", isShared);
        this.generations = new GenerationCheck(indexes, rebuildsOnChange);
        this.api = api;
        this.name = name;
        this.indexes = indexes;
    }

    @Override
    protected String howToSeparate() {
        return "use another index or cluster (in Spring Boot, set fanout.index-prefix)";
    }

    @Override
    protected String howToShare() {
        return "shared() on the sink, or fanout.opensearch.<name>.shared=true";
    }

    @Override
    public void bind(Child child) {
        this.child = child;
        indexes.child = child.name();
        // A test's entry also changes with each reset.
        indexes.installation = () -> child.database().isEmpty()
                ? ""
                : child.database() + " #" + child.installation() + ";" + (isTest() ? child.incarnation() : "");
        indexes.mappingCheck.bind(child);
        if (!isTest()) {
            indexes.creator = child.database();
        }
    }

    @Override
    protected boolean isTest() {
        return indexes.creator.equals(TEST);
    }

    @Override
    protected synchronized Marker readMarker(String database) throws InterruptedException {
        active = indexes.active();
        IndexMeta meta = IndexMeta.read(api, holder());
        String owners = meta.text(IndexMeta.OWNERS);
        if (isTest()) {
            return new Marker(owners, testRefusal().isPresent() ? Use.OTHER : Use.NONE);
        }
        if (!meta.all().isEmpty() && !StoreOwnership.excludes(owners, database)) {
            indexes.owners = owners;
        }
        if (meta.list(IndexMeta.INSTALLATIONS).stream().anyMatch(entry -> entry.startsWith(database + ";"))) {
            return new Marker(owners, Use.OWN);
        }
        if (!users(meta).isEmpty()) {
            return new Marker(owners, Use.OTHER);
        }
        // The application's own documents in an existing index do not count.
        boolean isSinks =
                indexes.deletions() == null || meta.text(IndexMeta.CREATOR).equals(TEST);
        return new Marker(owners, isSinks && !isEmpty(Math.max(0, active)) ? Use.UNKNOWN : Use.NONE);
    }

    /** A mapping has no conditional update. Its creation is atomic, though, and the next check finds a lost update. */
    @Override
    protected synchronized boolean writeMarker(Marker read, String owners, boolean replacesAll)
            throws InterruptedException {
        if (isTest()) {
            return true; // the index of tests is marked by its creator
        }
        indexes.owners = owners;
        if (api.send("GET", "/" + holder(), null).isIndexMissing()) {
            return !create();
        }
        IndexMeta meta = IndexMeta.read(api, holder());
        if (!meta.text(IndexMeta.OWNERS).equals(read.owners())) {
            return false;
        }
        if (replacesAll) {
            meta = meta.with(IndexMeta.CREATOR, indexes.creator).without(IndexMeta.WRITERS);
        }
        meta.with(IndexMeta.OWNERS, owners).store(api, holder());
        return true;
    }

    /** Creates the holder of the marker, and returns true, unless a rebuild must do so because it was deleted. */
    private boolean create() throws InterruptedException {
        Child bound = child;
        if (indexes.deletions() == null && (indexes.wasOpened || bound == null || bound.generation() != 0)) {
            return false;
        }
        indexes.open(0);
        return true;
    }

    @Override
    protected boolean hasId(String storeId) throws InterruptedException {
        return storeId.startsWith(IndexIdentity.uuid(indexes.describe(Math.max(0, active))) + ":");
    }

    /** Returns the databases that have created the index or added themselves to its writers. */
    private static Set<String> users(IndexMeta meta) {
        Set<String> users = new TreeSet<>(meta.list(IndexMeta.WRITERS));
        users.add(meta.text(IndexMeta.CREATOR));
        users.removeAll(List.of("", TEST));
        return users;
    }

    /** Reads the record, and adds this database where it belongs there. An outage keeps the last result. */
    void update() throws InterruptedException {
        try {
            claim();
        } catch (OutageException outage) {
            // Deliveries and storeId() report it.
        }
    }

    private synchronized void claim() throws InterruptedException {
        String self = indexes.creator;
        active = self.isEmpty() ? Indexes.NONE : indexes.active();
        if (active == Indexes.NONE) {
            others = List.of();
            isFromTest = false;
            recorded = IndexMeta.NONE;
            return;
        }
        Deletions deletions = indexes.deletions();
        String holder = holder();
        IndexMeta stored = IndexMeta.read(api, holder);
        IndexMeta meta = stored;
        String creator = meta.text(IndexMeta.CREATOR);
        List<String> writers = meta.list(IndexMeta.WRITERS);
        if (creator.isEmpty() && writers.isEmpty() && isEmpty(active)) {
            creator = self;
            if (deletions != null) {
                deletions.ensureIndex();
            }
            meta = new IndexMeta(JSON.createObjectBuilder(meta.all())
                    .addAll(JSON.createObjectBuilder(indexes.records()).remove(IndexMeta.OWNERS))
                    .build());
        } else if (!isTest() && (creator.isEmpty() || creator.equals(TEST)) && !writers.contains(self)) {
            meta = meta.append(IndexMeta.WRITERS, List.of(self));
        }
        String own = isTest() ? "" : indexes.installation.get();
        List<String> installations = meta.list(IndexMeta.INSTALLATIONS);
        if (!own.isEmpty() && !installations.contains(own)) {
            meta = meta.append(IndexMeta.INSTALLATIONS, List.of(own));
        }
        // One sink can serve several databases, and must not record one that was refused.
        if (!meta.equals(stored)
                && (isTest() || !StoreOwnership.excludes(stored.text(IndexMeta.OWNERS), own.replaceFirst(";$", "")))) {
            meta.store(api, holder);
        }
        recorded = meta;
        isFromTest = creator.equals(TEST);
        others = users(meta).stream().filter(database -> !database.equals(self)).toList();
    }

    private String holder() {
        return indexes.metaIndex(Math.max(0, active));
    }

    private boolean isEmpty(int generation) throws InterruptedException {
        String index = indexes.index(generation);
        if (api.send("POST", "/" + index + "/_refresh", null).isIndexMissing()) {
            return true;
        }
        return api.send("GET", "/" + index + "/_count", null)
                        .require("count the documents of " + index)
                        .getInt("count")
                == 0;
    }

    @Override
    public Optional<String> otherOwner() throws InterruptedException {
        update();
        return others.isEmpty()
                ? Optional.empty()
                : Optional.of("another database created the index '" + name + "' or writes to it ("
                        + String.join("; ", others)
                        + "), and a rebuild would delete its documents: give this environment " + PREFIX
                        + "), or pass FORCE if the index belongs to this database alone");
    }

    @Override
    public Optional<String> unknownGeneration() throws InterruptedException {
        return generations.unknownGeneration(child);
    }

    @Override
    public Optional<String> switchRefusal(int generation) throws InterruptedException {
        return generations.switchRefusal(generation);
    }

    boolean servesOthers(int generation) throws InterruptedException {
        return generations.servesOthers(child, generation);
    }

    @Override
    public void addFields(Supplier<String> database) throws InterruptedException {
        addFieldsIf(meta -> users(meta).isEmpty() || isWriter(meta, database.get()));
    }

    private static boolean isWriter(IndexMeta meta, String database) {
        String owners = meta.text(IndexMeta.OWNERS);
        return users(meta).contains(database)
                || Stream.concat(meta.list(IndexMeta.INSTALLATIONS).stream(), owners.lines())
                        .anyMatch(entry -> entry.contains(database + " #"));
    }

    void addFieldsIf(Predicate<IndexMeta> mayChange) throws InterruptedException {
        try {
            if (indexes.deletions() == null) {
                indexes.mappingCheck.addFields(mayChange);
            }
        } catch (OutageException outage) {
            LOG.warn(
                    "index={} was not checked for new fields: {}. If this release adds one, an older node may write it first,"
                            + " with a guessed type. Check the status for mapping_changed after the rollout",
                    name,
                    outage.getMessage());
        }
    }

    @Override
    public void refresh() throws InterruptedException {
        try {
            int serving = indexes.active();
            if (serving != Indexes.NONE) {
                indexes.refresh(serving);
            }
        } catch (OutageException outage) {
            LOG.warn("index={} was not refreshed: {}", name, outage.getMessage());
        }
    }

    @Override
    public void beginTestIfUnused() throws InterruptedException {
        adoptForTest(false);
    }

    /** Takes over an index of the test's database only after a reset, which has deleted the events behind its documents. */
    private synchronized void adoptForTest(boolean isReset) throws InterruptedException {
        try {
            active = indexes.active();
            IndexMeta meta = active == Indexes.NONE ? IndexMeta.NONE : IndexMeta.read(api, holder());
            String creator = meta.text(IndexMeta.CREATOR);
            Set<String> users = users(meta);
            // Tests in plain Java, and those of earlier releases, have recorded their own database.
            if (isReset
                    && !creator.isEmpty()
                    && (hasTestName() || indexes.createdFirst)
                    && users.equals(Set.of(indexes.creator))) {
                meta.without(IndexMeta.WRITERS)
                        .without(IndexMeta.OWNERS)
                        .with(IndexMeta.CREATOR, TEST)
                        .store(api, holder());
                indexes.creator = TEST;
            } else if (users.isEmpty() && (creator.equals(TEST) || isEmpty(Math.max(0, active)))) {
                indexes.creator = TEST;
            }
        } catch (OutageException outage) {
            // A test that never searches may run without a server. A reset repeats this.
        }
    }

    private boolean hasTestName() {
        return name.matches("(.*[-_])?tests?([-_].*)?");
    }

    @Override
    public synchronized boolean checkStaleInTest() throws InterruptedException {
        try {
            if (!isTest() || testRefusal().isPresent()) {
                return false;
            }
            if (active == Indexes.NONE || (isFromTest && unknownGeneration().isPresent())) {
                indexes.startOver();
                claim();
                recorded.append(IndexMeta.INSTALLATIONS, List.of("not filled")).store(api, holder());
                return true;
            }
            return isStaleInTest();
        } catch (OutageException outage) {
            return false; // a test that never searches may run without a server
        }
    }

    @Override
    public synchronized void renewForTest() throws InterruptedException {
        try {
            if (isTest() && testRefusal().isEmpty() && (active == Indexes.NONE || isStaleInTest())) {
                indexes.startOver();
                claim();
            }
        } catch (OutageException outage) {
            // A test that never searches may run without a server.
        }
    }

    boolean isStaleInTest() {
        return isTest()
                && isFromTest
                && (!recorded.list(IndexMeta.INSTALLATIONS)
                                .equals(new IndexMeta(indexes.records()).list(IndexMeta.INSTALLATIONS))
                        || (indexes.deletions() == null && !indexes.mappingCheck.isApplied(recorded)));
    }

    /** Test contexts with different databases can share an index, and each must notice the writes of the others. */
    void guardWrite() throws InterruptedException {
        guard();
        String own = isTest() && isFromTest ? indexes.installation.get() : "";
        if (!own.isEmpty() && !recorded.list(IndexMeta.INSTALLATIONS).contains(own)) {
            recorded.append(IndexMeta.INSTALLATIONS, List.of("shared", own)).store(api, holder());
        }
    }

    @Override
    public Optional<String> beginTest() throws InterruptedException {
        indexes.creator = TEST;
        try {
            return testRefusal();
        } catch (OutageException outage) {
            return Optional.empty(); // guard() repeats the check before a write
        }
    }

    /** Throws if the owner is not known yet, or if this is a test and the index is not the test's. */
    void guard() throws InterruptedException {
        ownership().guard();
        Optional<String> refusal = isTest() ? testRefusal() : Optional.empty();
        if (refusal.isPresent()) {
            throw new OutageException(refusal.get(), null);
        }
    }

    /** Earlier releases recorded no creator, and their manual told tests to use a name such as test-products. */
    private Optional<String> testRefusal() throws InterruptedException {
        claim();
        boolean isAllowed = others.isEmpty() && (isFromTest || hasTestName() || indexes.active() == Indexes.NONE);
        return isAllowed
                ? Optional.empty()
                : Optional.of("this test would write to the index '" + name + "', which "
                        + (others.isEmpty()
                                ? "holds documents and is not marked as a test's"
                                : "the application uses (" + others.getFirst() + ")")
                        + ": give the tests " + PREFIX
                        + "=test-), or turn the sink off with fanout.opensearch.<name>.enabled=false");
    }

    @Override
    public void resetAfterTest() throws InterruptedException {
        ownership().forgetRefusals();
        try {
            if (!isTest()) {
                adoptForTest(true);
            }
            if (testRefusal().isEmpty() && isTest() && (isFromTest || active == Indexes.NONE)) {
                indexes.startOver();
            } else {
                LOG.warn(
                        "index={} was not emptied, because an application may use it: give the tests {}=test-). If only tests use it, delete it once",
                        name,
                        PREFIX);
            }
        } catch (OutageException outage) {
            // A test that never searches may run without a server.
            LOG.warn("index={} was not emptied: {}", name, outage.getMessage());
        }
    }
}
