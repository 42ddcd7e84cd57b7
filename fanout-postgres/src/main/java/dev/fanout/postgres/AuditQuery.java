// SPDX-License-Identifier: Apache-2.0
package dev.fanout.postgres;

import dev.fanout.Audit;
import dev.fanout.AuditSource;
import dev.fanout.AuditedStore;
import dev.fanout.EntityRef;
import dev.fanout.Event;
import java.util.List;
import java.util.Objects;
import java.util.function.Consumer;
import java.util.function.Function;
import javax.sql.DataSource;
import org.jspecify.annotations.Nullable;

/**
 * Gives an {@link Audit} the rows of a query or a table in any PostgreSQL database, as its expected values or as its store.
 * Immutable: each modifying method returns a copy.
 *
 * <pre>{@code
 * Audit audit = Audit.defaults()
 *         .source(AuditQuery.of(shop, "product", "select id, jsonb_build_object('name', name) as document from product").source())
 *         .store(AuditQuery.table(reporting, "product", "product_copy").columns("name").store());
 * }</pre>
 *
 * <p>The rows have the columns {@code id}, {@code document} (json, jsonb or text) and optionally {@code tenant}. A row whose
 * document or id is null counts as absent. The audit reads pages in the order of the key, so the key needs an index. Statements
 * run in the time zone UTC, for at most a minute. A wrong query shows in the status once the audit runs.
 */
public final class AuditQuery {

    final DataSource dataSource;
    final String entityType;
    final String sql;
    final boolean isTable;
    List<String> idColumns = List.of("id");
    List<String> columns = List.of();
    String documentColumn = "document";

    @Nullable
    String tenantColumn;

    @Nullable
    String versionColumn;

    @Nullable
    String changedAtColumn;

    private AuditQuery(DataSource dataSource, String entityType, String sql, boolean isTable) {
        this.dataSource = Objects.requireNonNull(dataSource, "dataSource");
        this.entityType = EntityRef.of(entityType, "0").type();
        this.sql = text(isTable ? "table" : "query", sql);
        this.isTable = isTable;
    }

    /**
     * Reads the rows of a query. As a store it cannot be repaired.
     *
     * @param dataSource the database's primary
     * @param entityType the type of the entities whose ids the rows have
     * @param query a SELECT without parameters, and without paging of its own
     * @return the rows
     * @throws IllegalArgumentException if the type is invalid, or the query is empty
     */
    public static AuditQuery of(DataSource dataSource, String entityType, String query) {
        return new AuditQuery(dataSource, entityType, query, false);
    }

    /**
     * Reads the rows of a table or view. A repair writes a row directly if the expected content supplies every column,
     * unless that content comes from the event whose delivery wrote the row.
     * Otherwise the child's projection receives the entity's last event again. In shadow mode, columns that are not named here
     * keep their values, or get their defaults.
     *
     * <p>Generated columns and the {@link #versionColumn} count as supplied. So does a column that defaults to the current
     * time or a sequence, unless the event has a field of that name. fanout cannot recognize that a delivery wrote the row
     * on another server, or under a savepoint.
     *
     * <p>An excess row is deleted, without a tombstone. The projection is also called if the table rejects the direct
     * write. The calls of a transactional projection are rolled back, and only the audited row is kept. Any other
     * projection is called only if the event has the whole state or yields the expected content. Appends to the entity
     * wait meanwhile. The row's counters then keep their values, and a row with counters is not repaired if it has
     * missed events or has no version column.
     *
     * @param dataSource the database's primary
     * @param entityType the type of the entities whose ids the rows have
     * @param table the name as in SQL, optionally with a schema
     * @return the rows
     * @throws IllegalArgumentException if the type is invalid, or the name is empty
     */
    public static AuditQuery table(DataSource dataSource, String entityType, String table) {
        return new AuditQuery(dataSource, entityType, table, true);
    }

    /**
     * Names the columns of the entity's id, which is unique within a tenant. The default is {@code id}.
     *
     * @param names one column, or several in the order of their index. The id is then their values joined by colons, with
     *     {@code %3A} for a colon and {@code %25} for a percent sign
     * @return the rows
     */
    public AuditQuery idColumns(String... names) {
        return with(copy -> copy.idColumns = texts("idColumns", names));
    }

    /**
     * Names the column of the content. The default is {@code document}.
     *
     * @param name a column of type json, jsonb or text
     * @return the rows
     */
    public AuditQuery documentColumn(String name) {
        return with(copy -> {
            copy.documentColumn = text("documentColumn", name);
            copy.columns = List.of();
        });
    }

    /**
     * Takes the content from ordinary columns instead of a document: it is a JSON object with a field for each column. A store
     * compares them by the value in the column's type. An absent field equals NULL, and other fields are not compared.
     *
     * @param names the columns to compare
     * @return the rows
     */
    public AuditQuery columns(String... names) {
        return with(copy -> copy.columns = texts("columns", names));
    }

    /**
     * Names the column of the tenant. The default is {@code tenant} if that exists; without one, all rows belong to the default
     * tenant.
     *
     * @param name the column
     * @return the rows
     */
    public AuditQuery tenantColumn(String name) {
        return with(copy -> copy.tenantColumn = text("tenantColumn", name));
    }

    /**
     * Names the column in which a self-gated projection stores {@link Event#gateVersion()}. A repair sets it.
     *
     * @param name the column
     * @return the rows
     */
    public AuditQuery versionColumn(String name) {
        return with(copy -> copy.versionColumn = text("versionColumn", name));
    }

    /**
     * Names the column with the time of a row's last change, so that the audit checks recently changed rows of a source ahead
     * of its pass.
     *
     * @param name an indexed column of type timestamptz, or a timestamp in UTC
     * @return the rows
     */
    public AuditQuery changedAtColumn(String name) {
        return with(copy -> copy.changedAtColumn = text("changedAtColumn", name));
    }

    /** {@return the rows as the content that a store should hold, for {@link Audit#source(AuditSource)}} */
    public AuditSource source() {
        return new QuerySource(new QueryReader(this));
    }

    /** {@return the rows as the audited store, for {@link Audit#store(AuditedStore)}} */
    public AuditedStore store() {
        return store(event -> event.payload().json());
    }

    /**
     * Returns the rows as the audited store of a projection that does not store its payloads unchanged.
     *
     * <p>If the projection changes a value before it stores it, such as rounding a price, make the same change here.
     * Otherwise the repair is refused. A source's values are always trusted.
     *
     * @param content returns the content that a row has after an event, or null if there is then no row. It is used when the
     *     expected values are events or documents
     * @return the store
     */
    public AuditedStore store(Function<Event, @Nullable String> content) {
        return new QueryStore(new QueryReader(this), Objects.requireNonNull(content, "content"));
    }

    private AuditQuery with(Consumer<AuditQuery> change) {
        AuditQuery copy = new AuditQuery(dataSource, entityType, sql, isTable);
        copy.idColumns = idColumns;
        copy.columns = columns;
        copy.documentColumn = documentColumn;
        copy.tenantColumn = tenantColumn;
        copy.versionColumn = versionColumn;
        copy.changedAtColumn = changedAtColumn;
        change.accept(copy);
        return copy;
    }

    private static String text(String what, String value) {
        if (Objects.requireNonNull(value, what).isBlank()) {
            throw new IllegalArgumentException("audit: " + what + " is empty");
        }
        return value;
    }

    private static List<String> texts(String what, String... values) {
        if (values.length == 0) {
            throw new IllegalArgumentException("audit: " + what + " is empty; name at least one column");
        }
        return List.of(values).stream()
                .map(value -> text("a name in " + what, value))
                .distinct()
                .toList();
    }
}
