// SPDX-License-Identifier: Apache-2.0
package dev.fanout.documents;

import dev.fanout.AuditSource;
import dev.fanout.ChildSpec;
import dev.fanout.Event;
import dev.fanout.FanoutBuilder;
import dev.fanout.FanoutException;
import dev.fanout.HistoryPolicy;
import dev.fanout.StartRefusedException;
import dev.fanout.StreamSpec;
import dev.fanout.documents.internal.analysis.DefinitionAnalyzer;
import dev.fanout.documents.internal.audit.DeclaredAuditSource;
import dev.fanout.documents.internal.audit.ShadowAuditSource;
import dev.fanout.documents.internal.capture.TriggerScript;
import dev.fanout.documents.internal.definition.Definition;
import dev.fanout.documents.internal.monitor.DefinitionMonitor;
import dev.fanout.documents.internal.monitor.DocumentProjection;
import dev.fanout.documents.internal.refresh.Refresher;
import dev.fanout.documents.internal.resolve.ChangeProjection;
import dev.fanout.documents.internal.resolve.ChangeResolver;
import dev.fanout.documents.internal.resolve.EventProjection;
import dev.fanout.documents.internal.runtime.OpenDefinition;
import dev.fanout.documents.internal.runtime.Transactions;
import dev.fanout.documents.internal.sql.Keys;
import dev.fanout.documents.internal.sql.Sql;
import dev.fanout.internal.bridge.EngineAccess;
import dev.fanout.internal.problem.RemedyText;
import dev.fanout.jdbc.internal.OutsideTransactionConnectionSource;
import dev.fanout.postgres.SqlFailedException;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Savepoint;
import java.time.Duration;
import java.util.Arrays;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.UnaryOperator;
import java.util.stream.Collectors;
import javax.sql.DataSource;
import org.jspecify.annotations.Nullable;

/**
 * Defines JSON documents by a query over the application's tables. fanout publishes them to a stream, and publishes a
 * document again whenever a change to the tables changes its content. Immutable: each modifying method returns a copy.
 *
 * <pre>{@code
 * FanoutBuilder<Connection> builder = Fanout.builder(PostgresStore.of(dataSource));
 * DocumentStream products = Documents.of("product")
 *         .view("product_search")
 *         .installTriggers()
 *         .declare(builder);
 * Fanout<Connection> fanout = builder.child("search", c -> c.of("product").selfGated(sink)).build();
 * products.open(fanout);
 * fanout.start();
 * }</pre>
 *
 * <p>fanout derives the tables to watch from the view or query, and the lookups that lead from a changed row to its
 * documents. Declared {@linkplain #table(String, String, String) lookups} add to those.
 *
 * <p>A document is an entity whose type is the definition's name. Each event has the type {@code <name>.saved} and the
 * whole document as its payload, or is a tombstone of type {@code <name>.deleted}.
 *
 * <p>A child or queue instance with a filter mirrors the documents that match. If it has received a document, and the
 * filter rejects a later event of it, it receives such a tombstone instead, with that event's version and id, a null
 * payload and no headers. {@link #partialChildren} do not.
 *
 * <p>Declare the query's functions {@code stable}. With a volatile one, PostgreSQL computes every document to list the ids.
 * An id such as {@code 'parcel-' || id} loads through its key if the outermost {@code select} computes it and the node's
 * role may read the tables. All nodes need the same {@code IntervalStyle}, {@code bytea_output} and
 * {@code extra_float_digits} if ids or documents contain such values. Floating-point ids need the default.
 *
 * <h2>What fanout can derive</h2>
 *
 * <p>These rules concern only the id and the conditions that tie a table to it, not other filters or the document's
 * fields.
 *
 * <ul>
 *   <li>Ids: fanout derives columns, constants and expressions, such as {@code 'p-' || id}, and parts from several
 *       tables if one joined table holds them all. It derives no other combination of tables, because deleting both
 *       rows would lose the id.
 *   <li>Comparisons: it derives {@code =}, {@code <}, {@code BETWEEN}, {@code = ANY}, containment and overlap, and
 *       {@code OR} if every branch ties the table. It does not derive {@code <>}, {@code LIKE}, {@code IS NOT DISTINCT
 *       FROM}, or {@code COALESCE} with a constant.
 *   <li>Expressions: it derives common string functions, integer arithmetic, {@code jsonb} fields, {@code unnest}, and
 *       casts between text and integers or {@code uuid}. It does not derive your own functions, which could fail on
 *       rows that the query excludes, or casts that depend on the time zone.
 *   <li>Subqueries: it derives correlated and lateral ones, also with {@code LIMIT}; {@code IN}, {@code EXISTS} and
 *       {@code NOT EXISTS}; and {@code GROUP BY}, {@code DISTINCT ON} and windows that are joined on their keys. It
 *       does not derive an uncorrelated {@code LIMIT} or total, {@code NOT IN} on a nullable column, recursion or
 *       {@code ROLLUP}.
 * </ul>
 *
 * <p>A lookup guards a cast such as {@code ref::int} with {@code CASE} so that it cannot fail, and therefore needs the
 * suggested index, not one on the plain cast. A trigger records whole columns, so move a key out of a large
 * {@code jsonb} value into a generated column.
 *
 * <p>A lookup reads tables as the node's role, also behind a view, so a use that this role may not read is not derivable.
 * Derivation is tested on PostgreSQL 15 to 19. On a later version, an unchanged definition keeps its stored lookups. A
 * changed one is derived as far as possible, and a change to any remaining table refreshes all documents.
 *
 * <h2>Triggers</h2>
 *
 * <ul>
 *   <li>After you rename or drop a compared column, a trigger records every written row. If it was a key column, each
 *       write requests a complete refresh. If the trigger's owner loses its rights, writes succeed unrecorded, and one
 *       refresh follows when the rights are back. Without fanout's schema, the triggers do nothing.
 *   <li>{@code TRUNCATE}, a statement that changes over 500,000 keys, and attaching, detaching or dropping a partition
 *       refresh all documents. While no resolver runs, such a refresh also replaces a backlog: above 100,000 changes
 *       after five minutes, and any after a day.
 *   <li>Partitioned and inherited tables get row triggers, so bulk statements on them are slower. Large (TOAST) values
 *       that the query uses slow an update, because the trigger reads them to compare them.
 *   <li>If {@code max_prepared_transactions} is above 0, a change can wait for one {@code pollInterval}.
 * </ul>
 *
 * <h2>Migrations</h2>
 *
 * <ul>
 *   <li>One refresh follows a migration that replaces a column that is read, changes its type, collation or expression,
 *       or renames an enum label or a composite's attribute.
 *   <li>One refresh also follows a migration that replaces a table, view or function, also a nested one or with the
 *       same text, refreshes a materialized view, or truncates an unwatched table.
 *   <li>A migration may make the query read another column or table, recreate a watched table, or rename or move it
 *       behind a view. With {@link #installTriggers()}, a node then updates the triggers and refreshes once. Otherwise
 *       the status shows {@code document_trigger} until you run {@code triggerSql}.
 *   <li>If a migration renames, moves or drops something that the definition names, or revokes a privilege, the status
 *       shows {@code document_definition} until that is corrected. At most one refresh follows.
 *   <li>No refresh follows an index, a comment, a default, {@code NOT NULL}, a grant, a new owner, an unused column, a
 *       new enum label, an empty partition or {@code ANALYZE}.
 *   <li>{@code VACUUM FULL} causes a refresh only on a partition or an unwatched table, where it looks like
 *       {@code TRUNCATE}, and once after a column that is read was added with a default.
 *   <li>fanout yields to a migration: after waiting 200 ms for a table, it releases its locks and starts again. The server
 *       logs each such timeout. A migration still waits for a running query, such as the listing of a refresh.
 * </ul>
 */
public final class Documents {

    private static final int MAX_NAME = 60;
    private static final int MAX_PAGE_SIZE = 10_000;
    private static final Duration CHANGES_RETENTION = Duration.ofDays(1);

    private final Definition definition;

    /** Builds documents in Java, for example with JPA or jOOQ. Must be thread-safe. */
    @FunctionalInterface
    public interface Loader {

        /**
         * Loads a batch of documents. It must read the current rows of the primary, not a cache, a replica or an older
         * transaction, and must return the same text for the same rows.
         *
         * @param ids the ids, as text; never empty
         * @param tx a READ COMMITTED transaction, which must not be ended. Using it is optional
         * @return each id's document: a {@code String} is JSON text, and the engine's codec encodes any other object. A
         *     document that is absent or null is deleted
         * @throws Exception to have the batch split until the failing document is found and reported. An {@link
         *     dev.fanout.OutageException} or a lost connection repeats the whole batch instead
         */
        Map<String, ?> load(List<String> ids, Connection tx) throws Exception;
    }

    private Documents(Definition definition) {
        this.definition = definition;
    }

    /**
     * Starts a definition.
     *
     * @param name the name of the stream and of the entity type; up to 60 letters, digits, '.', '_', ':' or '-'
     * @return a definition without a query
     * @throws IllegalArgumentException if the name is invalid
     */
    public static Documents of(String name) {
        if (StreamSpec.named(name).name().length() > MAX_NAME) {
            throw new IllegalArgumentException(
                    "documents " + name + ": use a name of at most " + MAX_NAME + " characters");
        }
        return new Documents(new Definition(name));
    }

    /**
     * Returns the id of a document, or the key of a row, from the values of its columns.
     *
     * @param values the value of each column; {@code toString()} must give the text that PostgreSQL prints
     * @return the text of a single value. Several are joined by colons, with {@code %3A} for a colon and {@code %25} for
     *     a percent sign
     */
    public static String id(Object... values) {
        return Keys.join(Arrays.stream(values).map(Object::toString).toList());
    }

    /** {@return the name of the stream and of the entity type} */
    public String name() {
        return definition.name;
    }

    /**
     * Loads the documents from a view.
     *
     * @param view the name as in SQL, optionally with a schema. It has one row per document, with the columns {@code id},
     *     {@code document} (json or jsonb) and optionally {@code tenant}
     * @return the definition
     * @throws IllegalArgumentException if there already is a view, query or loader
     */
    public Documents view(String view) {
        requireNoSource();
        return with(copy -> copy.view = text("view", view));
    }

    /**
     * Loads the documents with a query. The role needs the TEMPORARY privilege, with which fanout finds the tables and
     * columns that the query reads.
     *
     * <p>The query may have a byte order mark, and comments after its last semicolon. So may a lookup.
     *
     * @param query a SELECT without parameters, with the columns of a {@linkplain #view view}
     * @return the definition
     * @throws IllegalArgumentException if there already is a view, query or loader
     */
    public Documents query(String query) {
        requireNoSource();
        return with(copy -> copy.query = text("query", query));
    }

    /**
     * Loads the documents in Java. fanout cannot see what a loader reads, so it watches {@linkplain #columns all
     * columns}, and notices changed code only by a new {@linkplain #revision revision}. The {@linkplain #sweepBudget sweep} calls
     * the loader continuously, and finds the changes in tables that you have not declared.
     *
     * @param ids a SELECT of all documents, with the column {@code id} and optionally {@code tenant}
     * @param loader builds the documents whose ids the query returns
     * @return the definition
     * @throws IllegalArgumentException if there already is a view, query or loader
     */
    public Documents loader(String ids, Loader loader) {
        Objects.requireNonNull(loader, "loader");
        return query(ids).with(copy -> copy.loader = loader::load);
    }

    /**
     * Names the columns of the view or query that identify a document, across all tenants. The default is {@code id}.
     *
     * @param columns one column, or those of a {@linkplain #id composite key}
     * @return the definition
     */
    public Documents idColumns(String... columns) {
        return with(copy -> copy.idColumns = texts("idColumns", List.of(columns)));
    }

    /**
     * Watches a table whose rows hold a document's id.
     *
     * @param table the name as in SQL, optionally with a schema
     * @param column the column with the id
     * @return the definition
     */
    public Documents table(String table, String column) {
        return table(table, List.of(column));
    }

    /**
     * Watches a table whose rows hold a document's composite id.
     *
     * @param table the name as in SQL, optionally with a schema
     * @param columns the columns with the id, in the order of {@link #idColumns}
     * @return the definition
     */
    public Documents table(String table, List<String> columns) {
        return watch(table, columns, null);
    }

    /**
     * Watches a table whose rows lead to documents through a query. Needed for a loader, and for each use of a table
     * whose lookup fanout cannot derive.
     *
     * @param table the name as in SQL, optionally with a schema
     * @param column the column whose old and new values are looked up
     * @param lookup selects the affected ids, as in {@code select id from product where brand_id = any(?)}. Each parameter
     *     is the array of values, so write jsonb's operator {@code ?} as {@code ??}. It must not read the changed row,
     *     which may be gone
     * @return the definition
     */
    public Documents table(String table, String column, String lookup) {
        return table(table, List.of(column), lookup);
    }

    /**
     * Watches a table with a composite key whose rows lead to documents through a query.
     *
     * @param table the name as in SQL, optionally with a schema
     * @param columns the columns whose old and new values are looked up
     * @param lookup selects the affected ids. It has one array parameter per column, as in {@code where (a, b) in (select *
     *     from unnest(?::int[], ?::text[]))}; further parameters repeat the columns
     * @return the definition
     */
    public Documents table(String table, List<String> columns, String lookup) {
        return watch(table, columns, text("lookup", lookup));
    }

    /**
     * Refreshes all documents whenever one of these tables changes. Changes during a refresh share the next one, and the
     * {@linkplain #deletionLimit deletion limit} applies.
     *
     * @param tables tables that rarely change and can affect any document, such as settings or a category tree
     * @return the definition
     */
    public Documents refreshAllOn(String... tables) {
        return with(copy -> copy.refreshAllOn.addAll(texts("refreshAllOn", List.of(tables))));
    }

    /**
     * Loads documents again after the application's own events. The definition then has triggers only if it also names a
     * table to watch.
     *
     * @param stream a stream that the builder declares
     * @param ids returns the {@linkplain #id ids} that an event may have changed, also for a tombstone. If it throws, the
     *     event is retried and parked
     * @return the definition
     * @throws IllegalArgumentException if the stream is already a source of this definition
     */
    public Documents events(String stream, Function<Event, ? extends Collection<?>> ids) {
        return follow(stream, ids, null);
    }

    /**
     * Loads documents again after events that lead to them through a query.
     *
     * @param stream a stream that the builder declares
     * @param keys returns the values to look up
     * @param lookup selects the affected ids; each parameter is the array of values
     * @return the definition
     * @throws IllegalArgumentException if the stream is already a source of this definition
     */
    public Documents events(String stream, Function<Event, ? extends Collection<?>> keys, String lookup) {
        return follow(stream, keys, text("lookup", lookup));
    }

    /**
     * Names children that need not mirror the documents, such as one that only sends notifications. fanout does not backfill
     * them, and does not warn that they lack earlier documents. They receive only what their filter accepts, and no deletion
     * when a document leaves it. Any other child with a method for {@code <name>.saved} needs one for {@code <name>.deleted},
     * or the start is refused. Also name a child here whose filter function selects only deletions.
     *
     * <p>Any other self-gated child is backfilled, unless the stream has a history window. The backfill is a rebuild
     * that skips {@code reset()} and affects no other child. A rebuild that you start replaces it. If you cancel it,
     * {@link DocumentStream#awaitApplied} times out until you rebuild the child. If it has a document, it receives its
     * real deletion whatever its filter says, and a filter whose types exclude {@code <name>.saved} receives only real
     * deletions. An audit accepts a partial child's stale documents.
     *
     * @param children children of the documents' stream, or of a stream below it, in any process
     * @return the definition
     */
    public Documents partialChildren(String... children) {
        return with(copy -> copy.partialChildren.addAll(texts("partialChildren", List.of(children))));
    }

    /**
     * Lets the query read tables without triggers, or call functions that fanout cannot look into.
     *
     * <p>Also name a materialized view or a foreign table here. Refreshing a materialized view refreshes the documents.
     *
     * @param names tables that never change or that {@linkplain #events events} cover, and functions that read no other
     *     tables than the watched ones. The name {@code now} accepts that the query reads the clock
     * @return the definition
     */
    public Documents unwatched(String... names) {
        return with(copy -> copy.unwatched.addAll(texts("unwatched", List.of(names))));
    }

    /**
     * Names the columns of a watched table that a loader or a function reads. Updates of other columns then cause no work.
     * fanout adds the key columns and those that the view or query reads itself.
     *
     * @param table a watched table
     * @param columns its columns
     * @return the definition
     */
    public Documents columns(String table, String... columns) {
        return with(copy -> copy.columns.put(text("table", table), texts("columns", List.of(columns))));
    }

    /**
     * Installs missing and outdated triggers in {@link DocumentStream#open}, which needs a role that owns the tables. By
     * default you install {@link #triggerSql} yourself.
     *
     * <p>This only widens a trigger, because another version may still need it. Run {@link #triggerSql} to narrow one.
     *
     * @return the definition
     */
    public Documents installTriggers() {
        return with(copy -> copy.installTriggers = true);
    }

    /**
     * Lets row-level security decide which rows the documents contain. A row that a policy hides from the node's role
     * counts as deleted, and a changed policy refreshes all documents within the {@linkplain #deletionLimit deletion
     * limit}. By default, fanout reads through a policy and shows advice, and stops with an error once it finds a
     * hidden row.
     *
     * <p>With this option, fanout also watches the columns that policies read. A loader that sets a tenant on its own
     * connection needs it. Without it, fanout looks for hidden rows in a sample of each filtered table, and scans the whole
     * table before each batch of deletions. To avoid that, give the policy a true alternative that reads no column, as in
     * {@code current_setting('app.tenant', true) is null or ...}. If a view's owner is filtered, the node's role needs
     * {@code SELECT} on the table and the same policies, or fanout cannot test them and stops.
     *
     * <p>A table's owner sees all rows unless the table has {@code FORCE}. A view reads as its owner unless it has
     * {@code security_invoker}. Without this option, a loader gets the advice if a table in its id query,
     * {@code table(..)} or {@code unwatched(..)} has row-level security. After you change the rights of its own
     * connection's role, restart the application, because PostgreSQL caches the policies in plans.
     *
     * @return the definition
     */
    public Documents allowRowSecurity() {
        return with(copy -> copy.allowRowSecurity = true);
    }

    /**
     * Labels the version of a loader. A new label refreshes all documents, as a changed view or query does.
     *
     * @param revision any text; empty by default
     * @return the definition
     */
    public Documents revision(String revision) {
        return with(copy -> copy.revision = Objects.requireNonNull(revision, "revision"));
    }

    /**
     * Sets how many documents one query loads. An ordinary change waits for at most one page of a refresh.
     * Unless you set this, a refresh of a query commits up to eight pages together while no change waits.
     *
     * <p>A lagging child must apply the committed pages before a new change, so a smaller size shortens that wait.
     *
     * @param documents 1 to 10,000; the default is 500
     * @return the definition
     * @throws IllegalArgumentException if the number is out of range
     */
    public Documents pageSize(int documents) {
        require(documents >= 1 && documents <= MAX_PAGE_SIZE, "pageSize " + documents + "; use 1 to " + MAX_PAGE_SIZE);
        return with(copy -> {
            copy.pageSize = documents;
            copy.stepTime = Duration.ZERO;
        });
    }

    /**
     * Limits the rate of backfills, refreshes and large changes. By default only a lagging child slows them down.
     *
     * @param documentsPerSecond at least 1
     * @return the definition
     * @throws IllegalArgumentException if the number is not positive
     */
    public Documents refreshRate(int documentsPerSecond) {
        require(documentsPerSecond >= 1, "refreshRate " + documentsPerSecond + "; use at least 1");
        return with(copy -> copy.refreshRate = documentsPerSecond);
    }

    /**
     * Sets the share of all documents that a refresh may delete without {@linkplain DocumentStream#confirmDeletions
     * confirmation}. It may always delete up to ten, unless no document would remain. A refresh by ids has no limit.
     *
     * <p>Only a confirmation deletes a held document: changes, retries, repairs and cancelling do not. After a query has
     * changed, deletions wait until its refresh has counted them. Exceptions are a document whose own row is gone, and
     * changes of up to ten documents within the limit.
     *
     * @param share 0 to 1; the default is 0.1, and 1 never asks
     * @return the definition
     * @throws IllegalArgumentException if the share is out of range
     */
    public Documents deletionLimit(double share) {
        require(share >= 0 && share <= 1, "deletionLimit " + share + "; use 0 to 1");
        return with(copy -> copy.deletionLimit = share);
    }

    /**
     * Sets the share of one connection's time for the sweep, which continuously compares the documents with the tables, and
     * repairs and reports what no trigger or event has recorded. It calls a {@linkplain #loader loader} for all documents, pass
     * after pass, so turn it off if those calls cost money.
     *
     * <p>The sweep waits while changes are unprocessed, a complete refresh or a deploy runs, or the refresher is paused. It
     * deletes at the end of a pass, within the deletion limit. It publishes no erased, failing or held document.
     *
     * @param share 0 to 1, where 0 turns the sweep off; the default is 0.02
     * @return the definition
     * @throws IllegalArgumentException if the share is out of range
     */
    public Documents sweepBudget(double share) {
        require(share >= 0 && share <= 1, "sweepBudget " + share + "; use 0 to 1");
        return with(copy -> copy.sweepBudget = share);
    }

    /**
     * Configures the stream of documents.
     *
     * @param spec changes the default, which has one partition and the history policy {@code latest}
     * @return the definition
     */
    public Documents stream(UnaryOperator<StreamSpec> spec) {
        return with(copy -> copy.stream = Objects.requireNonNull(spec, "spec"));
    }

    /**
     * Names fanout's schema, which must be that of the store.
     *
     * @param schema the schema; the default is {@code fanout}
     * @return the definition
     * @throws IllegalArgumentException if the name is invalid
     */
    public Documents schema(String schema) {
        require(
                text("schema", schema).matches("[a-z_][a-z0-9_]{0,62}"),
                "invalid schema '" + FanoutException.oneLine(schema) + "'; use the name that the store has");
        return with(copy -> copy.schema = schema);
    }

    /**
     * Returns the SQL that creates or updates the triggers, for a migration tool. It can run repeatedly, and before
     * fanout's schema exists.
     *
     * @param dataSource a database with the tables and the view; nothing in it is changed
     * @return the statements
     * @throws StartRefusedException if the definition does not fit the database
     * @throws SqlFailedException if the database cannot be read
     */
    public String triggerSql(DataSource dataSource) {
        definition.requireComplete();
        try {
            Optional<Connection> own = new OutsideTransactionConnectionSource(dataSource).tryBorrowForApplication();
            try (Connection tx = own.isPresent() ? own.get() : dataSource.getConnection()) {
                tx.setAutoCommit(false);
                // A migration may offer only its own connection, whose transaction must continue.
                Savepoint before = own.isPresent() ? null : tx.setSavepoint();
                try {
                    return new DefinitionAnalyzer(definition, new Sql(definition.schema), tx)
                            .analyze().triggers().stream()
                                    .map(TriggerScript::script)
                                    .collect(Collectors.joining("\n"));
                } finally {
                    if (before == null) {
                        tx.rollback();
                    } else {
                        tx.rollback(before);
                        tx.releaseSavepoint(before);
                    }
                }
            }
        } catch (SQLException e) {
            throw new SqlFailedException("reading the tables of documents " + name(), e);
        }
    }

    /**
     * Returns the documents as the expected values of an {@linkplain FanoutBuilder#audit audit in shadow mode}. That needs
     * only the view, query or loader: no watched table, no trigger and no stream. The children of {@linkplain #declare
     * declared} documents do not need this, because the tables are their audits' default source.
     *
     * @param dataSource the primary of the database with the tables
     * @return the source. It encodes a loader's objects with the default codec; return JSON text to use another
     * @throws StartRefusedException if there is no view, query or loader
     */
    public AuditSource auditSource(DataSource dataSource) {
        definition.requireSource();
        return new ShadowAuditSource(
                Transactions.withCheckedLoader(definition), Objects.requireNonNull(dataSource, "dataSource"));
    }

    /**
     * Declares the stream of documents, and the streams and children that maintain it. Their names start with {@code
     * <name>.}. Call {@link DocumentStream#open} once the engine is built.
     *
     * @param builder the engine's builder
     * @return the handle of these documents in that engine
     * @throws StartRefusedException if the definition is incomplete, or a name is taken
     */
    public DocumentStream declare(FanoutBuilder<Connection> builder) {
        definition.requireComplete();
        OpenDefinition context = new OpenDefinition(definition);
        DefinitionMonitor monitor = new DefinitionMonitor(context);
        ChangeResolver resolver = new ChangeResolver(context);
        UnaryOperator<StreamSpec> temporary =
                s -> s.retention(CHANGES_RETENTION).history(HistoryPolicy.window(CHANGES_RETENTION));
        builder.stream(name(), s -> definition.stream.apply(s.entities(name()).history(HistoryPolicy.latest())));
        definition.partialChildren.forEach(EngineAccess.of(builder)::declineHistory);
        EngineAccess.of(builder)
                .requireMethod(new EngineAccess.RequiredMethod(
                        name(),
                        name() + ".saved",
                        name() + ".deleted",
                        definition.partialChildren,
                        "so it would keep deleted and private documents. Add a method for that type, empty if it stores"
                                + " nothing, or name it in partialChildren ("
                                + RemedyText.property("fanout.documents", name()) + ".partial-children)"));
        builder.auditSource(name(), new DeclaredAuditSource(context));
        builder.stream(definition.changesStream(), temporary);
        builder.stream(definition.refreshesStream(), temporary);
        declareChild(
                builder,
                definition.resolverChild(),
                new ChangeProjection(context, resolver, monitor),
                c -> c.of(definition.changesStream()));
        declareChild(
                builder,
                definition.refresherChild(),
                new Refresher(context, monitor),
                c -> c.of(definition.refreshesStream()));
        for (Definition.Events source : definition.events) {
            declareChild(
                    builder,
                    definition.eventChild(source),
                    new EventProjection(context, resolver, source, monitor),
                    c -> c.of(source.stream()).origin("documents " + name()));
        }
        return new DocumentStream(context);
    }

    private static void declareChild(
            FanoutBuilder<Connection> builder,
            String name,
            DocumentProjection projection,
            UnaryOperator<ChildSpec<Connection>> spec) {
        builder.child(name, c -> spec.apply(c).projection(projection));
        EngineAccess.of(builder).periodicWork(name, projection);
    }

    @Override
    public String toString() {
        return "documents " + name();
    }

    private Documents watch(String table, List<String> columns, @Nullable String lookup) {
        return with(
                copy -> copy.tables.add(new Definition.Table(text("table", table), texts("columns", columns), lookup)));
    }

    private Documents follow(String stream, Function<Event, ? extends Collection<?>> keys, @Nullable String lookup) {
        require(!StreamSpec.named(stream).name().equals(name()), "its own stream cannot be a source; name another");
        require(
                definition.events.stream().noneMatch(source -> source.stream().equals(stream)),
                "stream " + stream + " is already a source; return all keys from one function");
        return with(
                copy -> copy.events.add(new Definition.Events(stream, Objects.requireNonNull(keys, "keys"), lookup)));
    }

    private Documents with(Consumer<Definition> change) {
        Definition copy = definition.copy();
        change.accept(copy);
        return new Documents(copy);
    }

    private void requireNoSource() {
        require(definition.view == null && definition.query == null, "use only one of view, query and loader");
    }

    private String text(String what, String value) {
        require(!Objects.requireNonNull(value, what).isBlank(), what + " is empty");
        return value;
    }

    private List<String> texts(String what, List<String> values) {
        require(!values.isEmpty(), what + " is empty; name at least one");
        return values.stream().map(value -> text("a name in " + what, value)).toList();
    }

    private void require(boolean condition, String otherwise) {
        if (!condition) {
            throw new IllegalArgumentException("documents " + name() + ": " + otherwise);
        }
    }
}
