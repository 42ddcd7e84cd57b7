// SPDX-License-Identifier: Apache-2.0
package dev.fanout.documents.internal.analysis;

import static dev.fanout.FanoutException.oneLine;
import static dev.fanout.documents.internal.analysis.Fingerprints.types;

import dev.fanout.StartRefusedException;
import dev.fanout.Status;
import dev.fanout.documents.internal.analysis.CatalogReader.Read;
import dev.fanout.documents.internal.analysis.CatalogReader.Relation;
import dev.fanout.documents.internal.capture.TableColumns;
import dev.fanout.documents.internal.capture.TriggerScript;
import dev.fanout.documents.internal.definition.Definition;
import dev.fanout.documents.internal.derive.Derivation;
import dev.fanout.documents.internal.derive.LookupDeriver;
import dev.fanout.documents.internal.derive.TreeFormat;
import dev.fanout.documents.internal.derive.UnboundUse;
import dev.fanout.documents.internal.sql.Column;
import dev.fanout.documents.internal.sql.Failures;
import dev.fanout.documents.internal.sql.Sql;
import dev.fanout.internal.problem.ProblemKind;
import dev.fanout.jdbc.internal.QueryText;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.StringJoiner;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Checks a definition against the database, and derives its {@link AnalyzedDefinition}. Used once. */
public final class DefinitionAnalyzer {

    private static final String LOOKUP_OF = "the lookup of ";

    private final Definition definition;
    private final Sql sql;
    private final Connection tx;
    private final CatalogReader catalog;
    private final Map<String, Dependency> dependencies = new TreeMap<>();

    /** Describes each declared lookup that scans a table, by its dependency's name. */
    private final Map<String, String> unindexed = new HashMap<>();

    private final Set<String> doubtfulClauses = new TreeSet<>();

    /** The tables that the query reads recursively, but their declared lookups do not. */
    private final Set<String> trees = new TreeSet<>();

    /** The functions that may read tables. They are no part of the fingerprint, and do not widen the triggers. */
    private final Set<String> readingFunctions = new TreeSet<>();

    private int version;

    /** The part of the definition that is being checked, for error messages. */
    private String subject = "the query";

    public DefinitionAnalyzer(Definition definition, Sql sql, Connection tx) {
        this.definition = definition;
        this.sql = sql;
        this.tx = tx;
        this.catalog = new CatalogReader(sql, tx);
    }

    /** Returns the plan, or throws {@link StartRefusedException} with the first fault. */
    public AnalyzedDefinition analyze() throws SQLException {
        try {
            return plan();
        } catch (SQLException e) {
            if (Failures.isTransient(e)) {
                throw e;
            }
            String remedy = "42501".equals(e.getSQLState()) ? "grant that privilege to the role" : "correct it";
            if ("42601".equals(e.getSQLState()) && subject.startsWith(LOOKUP_OF)) {
                remedy += ". In a lookup, ? is a parameter, so write an operator such as jsonb's ? as ??";
            }
            throw StartRefusedException.of(
                    "documents " + definition.name + ": " + subject + " fails: " + Failures.describe(e), remedy, e);
        }
    }

    /** Checks only the columns of the view or query, which is all that reading documents needs. */
    public DocumentQuery source() throws SQLException {
        if (definition.view == null) {
            return source(Sql.subquery(QueryText.withoutParameters(Objects.requireNonNull(definition.query))));
        }
        subject = "view " + oneLine(definition.view);
        return source(relation("view", definition.view).qualified());
    }

    private AnalyzedDefinition plan() throws SQLException {
        DocumentQuery source = source();
        return definition.view != null
                ? plan(source, relation("view", definition.view))
                : catalog.asView(Objects.requireNonNull(definition.query), view -> plan(source, view));
    }

    private AnalyzedDefinition plan(DocumentQuery source, Relation view) throws SQLException {
        version = sql.row(tx, "derive/read-server", row -> row.getInt(1));
        requireIndependent(view, source);
        List<Read> queryReads = reads(view);
        boolean derives = definition.loader == null && definition.usesTriggers();
        PolicyReads policies =
                derives && definition.allowRowSecurity ? PolicyReads.of(sql, tx, queryReads) : PolicyReads.NONE;
        List<Read> reads =
                Stream.concat(queryReads.stream(), policies.reads().stream()).toList();
        findReadingFunctions(view, reads);
        List<Watch> watches = declaredWatches(source);
        for (Definition.Events events : definition.events) {
            add(definition.eventChild(events), "stream " + events.stream(), events.lookup(), 1, source);
        }
        String fingerprint = Fingerprints.fingerprint(definition, source, queryReads, dependencies);
        if (derives) {
            watches = withDerived(watches, view, source, reads, policies.unbound(), fingerprint);
        } else {
            requireDeclared(tablesToWatch(reads), watches);
        }

        List<TriggerScript> triggers = triggers(reads, watches);
        CatalogScope scope = new ScopeCollector(definition, catalog)
                .collect(reads, catalog.usedObjects(view), triggers, isOpaque(reads));
        CatalogScope.Snapshot snapshot = scope.read(sql, tx);
        // No lock keeps a function from being replaced meanwhile. The snapshot would then hide that the plan is
        // outdated.
        if (!reads.stream().allMatch(Read::isRelation) && !queryReads.equals(reads(view))) {
            return new DefinitionAnalyzer(definition, sql, tx).plan(source, view);
        }
        Map<String, Dependency> uncached = new HashMap<>();
        dependencies.forEach((name, dependency) -> uncached.put(name, dependency.uncached()));
        return new AnalyzedDefinition(
                new DocumentQuery(
                        CatalogReader.uncached(source.from()),
                        source.id(),
                        source.hasTenant(),
                        source.document(),
                        isKnownVersion() ? KeyedQuery.of(view, definition.view == null, source.id(), sql, tx) : null),
                Map.copyOf(uncached),
                List.copyOf(watches),
                triggers,
                fingerprint,
                ClockCheck.of(definition, view, reads, sql, tx).addWarning(definition, warnings(reads, watches, scope)),
                scope,
                snapshot);
    }

    /** Leaves out the temporary view of a query. */
    private List<Read> reads(Relation view) throws SQLException {
        return catalog.reads(view).stream()
                .filter(read -> definition.view != null || !read.isRelation() || read.oid() != view.oid())
                .toList();
    }

    private boolean isKnownVersion() {
        return version <= TreeFormat.NEWEST_VERSION;
    }

    private void findReadingFunctions(Relation view, List<Read> reads) throws SQLException {
        List<Long> views = new ArrayList<>(List.of(view.oid()));
        reads.stream().filter(Read::isRelation).forEach(read -> views.add(read.oid()));
        readingFunctions.addAll(sql.column(tx, "find-hidden-reads", views));
        reads.stream()
                .filter(read -> read.kind().equals("function"))
                .forEach(read -> readingFunctions.add(read.name()));
    }

    private boolean isOpaque(List<Read> reads) {
        return definition.loader != null
                || reads.stream().anyMatch(read -> read.kind().equals("function"));
    }

    private DocumentQuery source(String from) throws SQLException {
        List<Column> columns = catalog.columns(from, 0);
        List<Column> id = new ArrayList<>();
        for (String name : definition.idColumns) {
            id.add(CatalogReader.find(columns, name)
                    .orElseThrow(() -> definition.refusedSettings(
                            noColumn(columns, name, subject), "select it, or call idColumns(..)")));
        }
        return new DocumentQuery(
                from,
                id,
                CatalogReader.find(columns, "tenant").isPresent(),
                definition.loader == null ? document(columns, id) : "null",
                null);
    }

    /** Without the column {@code document}, the columns are the fields. A lone JSON column is more likely a misnamed document. */
    private String document(List<Column> columns, List<Column> id) {
        List<Column> content = columns.stream()
                .filter(column -> !id.contains(column) && !column.name().equals("tenant"))
                .toList();
        if (CatalogReader.find(columns, "document").isEmpty()
                && (content.size() > 1 || !content.stream().allMatch(DefinitionAnalyzer::isJson))) {
            return "(pg_catalog.to_jsonb(d.*) - 'fanout_wanted')"; // see KeyedQuery
        }
        Column document = column(
                columns, "document", subject, "select the JSON under that name, or select its fields as columns");
        if (!isJson(document)) {
            throw definition.refused(
                    "column document of " + subject + " has the type " + oneLine(document.type()),
                    "build it with jsonb_build_object, or cast it to jsonb");
        }
        return "d.document";
    }

    private static boolean isJson(Column column) {
        return column.type().matches("\"?jsonb?\"?");
    }

    private void requireIndependent(Relation view, DocumentQuery source) throws SQLException {
        UnknownVersion.Step<CrossDocumentCheck.Findings> check =
                () -> CrossDocumentCheck.check(catalog, view, source.id());
        CrossDocumentCheck.Findings findings = isKnownVersion()
                ? check.run()
                : UnknownVersion.attempt(tx, check).orElse(new CrossDocumentCheck.Findings(Set.of(), Set.of()));
        if (!findings.faults().isEmpty() && isKnownVersion()) {
            throw definition.refused(
                    subject + " uses " + String.join(", and ", findings.faults())
                            + ", so a document depends on the rows of other documents and would miss their changes",
                    "remove the clause, or confine it to one id with PARTITION BY or a correlated subquery");
        }
        // Derived lookups take such clauses into account.
        if (!definition.tables.isEmpty() || !definition.events.isEmpty()) {
            doubtfulClauses.addAll(findings.doubts());
        }
        doubtfulClauses.addAll(findings.faults());
    }

    private List<Watch> declaredWatches(DocumentQuery source) throws SQLException {
        Set<Watch> watches = new LinkedHashSet<>();
        for (Definition.Table table : definition.tables) {
            watches.add(watch(table, source));
        }
        for (String name : definition.refreshAllOn) {
            Watch watch = new Watch(watchableTable(name), List.of(), null, false, List.of());
            dependencies.put(watch.name(), Dependency.ALL);
            watches.add(watch);
        }
        return List.copyOf(watches);
    }

    private List<Watch> withDerived(
            List<Watch> declared,
            Relation view,
            DocumentQuery source,
            List<Read> reads,
            List<UnboundUse> inPolicies,
            String fingerprint)
            throws SQLException {
        List<Read> tables = tablesToWatch(reads);
        subject = "deriving the lookups";
        UnknownVersion.Step<Derivation> derive = () -> LookupDeriver.derive(
                sql, tx, view.oid(), source.id().stream().map(Column::name).toList());
        Derivation derivation = isKnownVersion()
                ? derive.run()
                : new UnknownVersion(definition, sql, tx).lookups(fingerprint, tables, derive);
        List<UnboundUse> unbound = new ArrayList<>(derivation.unbound());
        unbound.addAll(inPolicies);
        List<Watch> watches = new WatchPlanner(
                        definition, catalog, new LookupAccess(definition, sql, tx, reads), declared, isKnownVersion())
                .plan(tables, derivation.lookups(), unbound, new CrossedIds(sql, tx, view, source.id()));
        unbound.stream()
                .filter(use -> use.reason().equals(UnboundUse.RECURSIVE))
                .forEach(use -> {
                    List<Watch> own = declared.stream()
                            .filter(watch -> watch.table().oid() == use.table())
                            .toList();
                    if (own.stream()
                            .noneMatch(watch -> watch.refreshesAll()
                                    || String.valueOf(watch.lookup()).matches("(?is).*\\brecursive\\b.*"))) {
                        own.forEach(watch -> trees.add(watch.table().name()));
                    }
                });
        if (watches.isEmpty() && reads.stream().noneMatch(Read::holdsRows)) {
            throw definition.refusedSettings(
                    "nothing notices changes, because the query reads no table itself", "call table(..) or events(..)");
        }
        for (Watch watch : watches) {
            if (watch.derived()) {
                dependencies.put(watch.name(), dependency(watch, source));
            }
        }
        return watches;
    }

    private Dependency dependency(Watch derived, DocumentQuery source) throws SQLException {
        String lookup = derived.lookup();
        if (lookup == null) {
            return derived.refreshesAll() ? Dependency.ALL : Dependency.DIRECT;
        }
        int parameters = catalog.parameters(Sql.subquery(lookup)).size();
        return Dependency.of(
                derived.name(),
                lookup,
                derived.key().size(),
                parameters,
                source.id().size());
    }

    private Relation watchableTable(String name) throws SQLException {
        subject = "table " + oneLine(name);
        Relation relation = relation("table", name);
        if (!relation.kind().matches("[rp]")) {
            throw definition.refusedSettings(
                    oneLine(name) + " is not a table, so it cannot have triggers",
                    "watch the tables that it reads, or name it in unwatched(..)");
        }
        return relation;
    }

    private Watch watch(Definition.Table table, DocumentQuery source) throws SQLException {
        String what = "table " + oneLine(table.name());
        Relation relation = watchableTable(table.name());
        List<Column> columns = catalog.columns(relation);
        List<Column> key = table.columns().stream()
                .map(name -> column(columns, name, what, "correct the name"))
                .toList();
        if (table.lookup() == null) {
            requireIdTypes(key, source, what, "select the key unchanged as the id, or add a lookup");
        }
        Watch watch = new Watch(relation, key, table.lookup(), false, List.of());
        add(watch.name(), what, table.lookup(), key.size(), source);
        return watch;
    }

    private void add(String name, String owner, @Nullable String lookup, int width, DocumentQuery source)
            throws SQLException {
        if (lookup == null) {
            dependencies.put(name, Dependency.DIRECT);
            return;
        }
        subject = LOOKUP_OF + owner;
        String from = Sql.subquery(lookup);
        List<Boolean> arrays = catalog.parameters(from);
        if (arrays.contains(false)) {
            throw definition.refused(
                    subject + " uses ? as a single value, but it is an array of keys",
                    "write = any(?), as in: where brand_id = any(?)");
        }
        int parameters = arrays.size();
        if (parameters == 0 || parameters % width != 0) {
            throw definition.refused(
                    subject + " has " + parameters + " parameters",
                    "give it one array for each of the " + width + " key columns, as in: where brand_id = any(?)");
        }
        requireIdTypes(catalog.columns(from, parameters), source, subject, "select the ids of the affected documents");
        List<String> scans = new ArrayList<>(catalog.scans("select * from " + from + " l", parameters));
        // A lookup that combines a key with every language must read all languages.
        for (String table : Stream.concat(definition.refreshAllOn.stream(), definition.unwatched.stream())
                .toList()) {
            catalog.relation(table).filter(_ -> source.id().size() > 1).ifPresent(small -> scans.remove(small.name()));
        }
        if (!scans.isEmpty()) {
            unindexed.put(name, subject + " reads all of " + oneLine(String.join(", ", scans)));
        }
        dependencies.put(
                name, Dependency.of(name, lookup, width, parameters, source.id().size()));
    }

    /** A key of another type would never match an id, and its changes would go unnoticed. */
    private void requireIdTypes(List<Column> key, DocumentQuery source, String what, String remedy) {
        if (!key.stream()
                .map(Column::category)
                .toList()
                .equals(source.id().stream().map(Column::category).toList())) {
            throw definition.refused(what + " gives " + types(key) + ", but the id is " + types(source.id()), remedy);
        }
    }

    private List<Read> tablesToWatch(List<Read> reads) throws SQLException {
        subject = "unwatched(..)";
        Set<Long> unwatched = new HashSet<>();
        for (String name : definition.unwatched) {
            Optional<Relation> relation = catalog.relation(name);
            relation.ifPresent(table -> unwatched.add(table.oid()));
            if (relation.isEmpty()
                    && !name.equals(ClockCheck.CLOCK)
                    && readingFunctions.stream().noneMatch(function -> isFunction(function, name))
                    && reads.stream().noneMatch(read -> !read.isRelation() && isFunction(read.name(), name))) {
                throw definition.refusedSettings(
                        "unwatched(..) names " + oneLine(name)
                                + ", which is neither a table nor a function of the query",
                        "correct the name");
            }
        }
        return reads.stream()
                .filter(read -> read.holdsRows() && !unwatched.contains(read.oid()))
                .toList();
    }

    /** A definition that relies on events alone has no triggers to compare with. */
    private void requireDeclared(List<Read> tables, List<Watch> declared) {
        List<String> missing = tables.stream()
                .filter(read ->
                        declared.stream().noneMatch(watch -> watch.table().oid() == read.oid()))
                .map(Read::name)
                .toList();
        if (!missing.isEmpty() && definition.usesTriggers()) {
            Remedies remedies = new Remedies(definition);
            remedies.refreshAllOn.addAll(missing);
            throw definition.refusedSettings(
                    "the query reads " + oneLine(String.join(", ", missing))
                            + ", whose changes would be missed; add table(..) for each, or unwatched(..) if it never changes;"
                            + " to refresh all documents after each change instead, " + remedies,
                    remedies.properties());
        }
    }

    private static boolean isFunction(String function, String name) {
        return name.equals(function) || name.endsWith("." + function);
    }

    /** A loader or a function may read any column, so all are watched unless the definition names them. */
    private List<TriggerScript> triggers(List<Read> reads, List<Watch> watches) throws SQLException {
        Map<Relation, List<Watch>> watched =
                watches.stream().collect(Collectors.groupingBy(Watch::table, LinkedHashMap::new, Collectors.toList()));
        subject = "columns(..)";
        Map<Relation, List<String>> named = new HashMap<>();
        for (Map.Entry<String, List<String>> entry : definition.columns.entrySet()) {
            Relation table = relation("table", entry.getKey());
            if (!watched.containsKey(table)) {
                throw definition.refusedSettings(
                        "columns(..) names " + oneLine(entry.getKey()), "also add table(..) for it");
            }
            List<Column> all = catalog.columns(table);
            named.put(
                    table,
                    entry.getValue().stream()
                            .map(name -> column(all, name, "table " + oneLine(entry.getKey()), "correct the name")
                                    .name())
                            .toList());
        }
        boolean opaque = isOpaque(reads);
        List<TriggerScript> triggers = new ArrayList<>();
        for (Map.Entry<Relation, List<Watch>> entry : watched.entrySet()) {
            Relation table = entry.getKey();
            List<Read> read = reads.stream()
                    .filter(each -> each.isRelation() && each.oid() == table.oid())
                    .toList();
            Set<String> columns = new TreeSet<>();
            read.forEach(each -> columns.addAll(each.columns()));
            if (named.containsKey(table)) {
                columns.addAll(named.get(table));
            } else if (opaque || read.isEmpty()) {
                catalog.columns(table).forEach(column -> columns.add(column.name()));
            }
            triggers.add(trigger(table, entry.getValue(), List.copyOf(columns)));
        }
        return triggers;
    }

    /** A derived watch shares a key that is already recorded. The declared watches come first. */
    private TriggerScript trigger(Relation table, List<Watch> watches, List<String> columns) throws SQLException {
        Map<String, List<Column>> keys = new TreeMap<>();
        Set<String> supplementary = new TreeSet<>();
        Set<Set<Column>> recorded = new HashSet<>();
        for (Watch watch : watches) {
            if (recorded.add(Set.copyOf(watch.key())) || !watch.derived()) {
                keys.put(watch.name(), watch.key());
                if (watch.derived() && !watches.getFirst().derived()) {
                    supplementary.add(watch.name());
                }
            }
        }
        return new TriggerScript(
                definition.name,
                sql,
                table.schema(),
                table.name(),
                table.byRow(),
                keys,
                supplementary,
                columns,
                TableColumns.read(sql, tx, table.oid(), catalog.columns(table)),
                List.of());
    }

    /** Ignores a derived lookup that only backs up declared ones, unless those lack an index too. */
    private Optional<Status.Problem> indexWarning(List<Watch> watches) {
        Set<String> causes = new TreeSet<>(unindexed.values());
        Set<String> statements = new TreeSet<>();
        for (Watch watch : watches) {
            List<String> declared = watches.stream()
                    .filter(other -> !other.derived() && other.table().equals(watch.table()))
                    .map(Watch::name)
                    .toList();
            if (declared.isEmpty() && !watch.indexes().isEmpty()) {
                causes.add("the lookup of table " + oneLine(watch.table().name()) + " lacks an index");
            }
            if (declared.isEmpty() || declared.stream().anyMatch(unindexed::containsKey)) {
                watch.indexes().forEach(index -> statements.add(oneLine(index)));
            }
        }
        String remedy = "Create an index that starts with the column that the lookup searches or joins"
                + (statements.isEmpty() ? "." : ": " + String.join("; ", statements));
        return causes.isEmpty()
                ? Optional.empty()
                : Optional.of(warning(ProblemKind.DOCUMENT_LOOKUP, String.join("; ", causes), remedy));
    }

    /** A sample can miss a hidden row, and a loader can read on its own connection, whose role the node cannot check. */
    private Optional<Status.Problem> policyWarning(List<Read> reads, CatalogScope scope) throws SQLException {
        if (definition.allowRowSecurity) {
            return Optional.empty();
        }
        boolean loads = definition.loader != null;
        List<String> tables =
                loads ? sql.column(tx, "find-row-security", scope.columns().keySet()) : filteredTables(reads);
        return tables.isEmpty()
                ? Optional.empty()
                : Optional.of(warning(
                        ProblemKind.DOCUMENT_POLICY,
                        "row-level security on " + oneLine(String.join(", ", tables)) + " can hide rows from the "
                                + (loads ? "loader if it reads on its own connection" : "query or a lookup"),
                        "Give the " + (loads ? "loader's" : "node's") + " role BYPASSRLS or a policy `USING (true)`."
                                + " Only if losing hidden rows' documents is acceptable, call allowRowSecurity()."));
    }

    private List<String> filteredTables(List<Read> reads) throws SQLException {
        StringJoiner queries = new StringJoiner("\n").add(Objects.toString(definition.query, ""));
        dependencies.values().forEach(dependency -> queries.add(Objects.toString(dependency.lookup(), "")));
        List<Long> relations =
                reads.stream().filter(Read::isRelation).map(Read::oid).toList();
        return new RowPolicies(sql, tx)
                .find(relations, queries.toString()).stream()
                        .map(RowPolicies.Filtered::table)
                        .distinct()
                        .toList();
    }

    private List<Status.Problem> warnings(List<Read> reads, List<Watch> watches, CatalogScope scope)
            throws SQLException {
        List<Status.Problem> warnings = new ArrayList<>();
        indexWarning(watches).ifPresent(warnings::add);
        policyWarning(reads, scope).ifPresent(warnings::add);
        queryWarning().ifPresent(warnings::add);
        if (!isKnownVersion() && definition.loader == null && definition.usesTriggers()) {
            warnings.add(versionWarning(watches));
        }
        List<String> functions = readingFunctions.stream()
                .filter(function -> definition.unwatched.stream().noneMatch(name -> isFunction(function, name)))
                .toList();
        if (!functions.isEmpty() && definition.usesTriggers()) {
            warnings.add(warning(
                    ProblemKind.DOCUMENT_FUNCTION,
                    "the query calls " + oneLine(String.join(", ", functions))
                            + ", which may read tables that are not watched",
                    "Add table(..) and columns(..) for each table that it reads, and name it in unwatched(..)."));
        }
        return warnings;
    }

    /** A definition has at most one warning of each kind. */
    private Optional<Status.Problem> queryWarning() {
        StringJoiner causes = new StringJoiner("; ");
        StringJoiner remedies = new StringJoiner(" ");
        if (!doubtfulClauses.isEmpty()) {
            causes.add("a subquery uses " + String.join(", and ", doubtfulClauses) + ", so documents can be stale");
            remedies.add("Correlate the subquery with the document's row.");
        }
        if (!trees.isEmpty()) {
            causes.add("the query reads " + oneLine(String.join(", ", trees))
                    + " recursively, but the declared lookup is not recursive");
            remedies.add("Use `WITH RECURSIVE` in the lookup, so that descendants stay current.");
        }
        return causes.length() == 0
                ? Optional.empty()
                : Optional.of(warning(ProblemKind.DOCUMENT_QUERY, causes.toString(), remedies.toString()));
    }

    private Status.Problem versionWarning(List<Watch> watches) {
        String refreshing = watches.stream()
                .filter(watch -> watch.derived() && watch.refreshesAll())
                .map(watch -> watch.table().name())
                .collect(Collectors.joining(", "));
        return warning(
                ProblemKind.DOCUMENT_VERSION,
                "the server runs PostgreSQL " + version + ", and this release knows versions up to "
                        + TreeFormat.NEWEST_VERSION + ". Only the sweep checks the lookups"
                        + (definition.sweepBudget > 0 ? "" : ", and it is turned off")
                        + (refreshing.isEmpty()
                                ? ""
                                : ". Changing " + oneLine(refreshing) + " refreshes all documents"),
                "Upgrade fanout.");
    }

    private Status.Problem warning(ProblemKind kind, String cause, String remedy) {
        return kind.problem(definition.name, "Documents " + definition.name + ": " + cause + ".", remedy);
    }

    private Relation relation(String kind, String name) throws SQLException {
        return catalog.relation(name)
                .orElseThrow(() -> definition.refused(
                        kind + " " + oneLine(name) + " does not exist",
                        "create it first, or write the name as in SQL, with its schema and quotes"));
    }

    private Column column(List<Column> columns, String name, String owner, String remedy) {
        return CatalogReader.find(columns, name)
                .orElseThrow(() -> definition.refused(noColumn(columns, name, owner), remedy));
    }

    private static String noColumn(List<Column> columns, String name, String owner) {
        return owner + " has no column " + oneLine(name) + ", only " + CatalogReader.names(columns);
    }
}
