// SPDX-License-Identifier: Apache-2.0
package dev.fanout.postgres.tests.statements;

import static org.assertj.core.api.Assertions.assertThat;

import dev.fanout.internal.store.AttachmentEpochs;
import dev.fanout.internal.store.AttachmentKeys;
import dev.fanout.internal.store.AttachmentKeys.Notes;
import dev.fanout.internal.store.StoredCauses;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.lang.reflect.Field;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** Pins the literals that stored rows and the nodes of earlier releases depend on. Never change an expected value. */
class StoredFormatsTest {

    private static final String ID = "0123456789abcdef";

    /** The statements and migrations of the store and the documents module, without comments, by path. */
    private static final Map<Path, String> SQL = readSql();

    @Test
    void epochs_are_written_as_released() {
        assertThat(AttachmentEpochs.awaiting(ID)).isEqualTo("awaiting-0123456789abcdef");
        assertThat(AttachmentEpochs.backfill(ID)).isEqualTo("backfill-0123456789abcdef");
        assertThat(AttachmentEpochs.historyBackfill(ID)).isEqualTo("backfill-history-0123456789abcdef-gaps");
        assertThat(AttachmentEpochs.withGaps(ID + AttachmentEpochs.fingerprint(-2)))
                .isEqualTo("0123456789abcdef-fffffffe-gaps");
        assertThat(AttachmentEpochs.withoutAwaiting("awaiting-" + ID)).isEqualTo(ID);
        assertThat(List.of(
                        AttachmentEpochs.AWAITING,
                        AttachmentEpochs.BACKFILL,
                        AttachmentEpochs.HISTORY_BACKFILL,
                        AttachmentEpochs.GAPS))
                .containsExactly("awaiting-", "backfill-", "backfill-history-", "-gaps");
    }

    @Test
    void released_epochs_are_recognized() {
        String awaiting = "awaiting-" + ID;
        String backfill = "backfill-" + ID;
        String history = "backfill-history-" + ID + "-gaps";
        String rebuilt = ID + "-1f-gaps";
        List<String> all = List.of(ID, awaiting, backfill, history, rebuilt);

        assertThat(all).filteredOn(AttachmentEpochs::isAwaiting).containsExactly(awaiting);
        assertThat(all).filteredOn(AttachmentEpochs::isBackfill).containsExactly(backfill, history);
        assertThat(all).filteredOn(AttachmentEpochs::isHistoryBackfill).containsExactly(history);
        assertThat(all).filteredOn(AttachmentEpochs::hasGaps).containsExactly(history, rebuilt);
        assertThat(all)
                .filteredOn(epoch -> AttachmentEpochs.hasFingerprint(epoch, "-1f"))
                .containsExactly(rebuilt);
    }

    @Test
    void sql_looks_for_the_same_markers() {
        assertThat(inAllSql("epoch(?: like|,) '([a-z-]+)%?'"))
                .containsExactly(AttachmentEpochs.AWAITING, AttachmentEpochs.HISTORY_BACKFILL);
    }

    @Test
    void keys_are_as_released() throws Exception {
        assertThat(constants(AttachmentKeys.class).values())
                .containsExactlyInAnyOrder(
                        "fromBeginning",
                        "new",
                        "filter",
                        "filters",
                        "filterNotes",
                        "replacedDelay",
                        "kindChanged",
                        "renamedTo",
                        "unrouted",
                        "gains",
                        "promotion");
        assertThat(List.of(Notes.RAN, Notes.MISSED, Notes.MISSED_TYPE, Notes.MARK_DUE, Notes.ORIGIN, Notes.OUTGOING))
                .containsExactly("ran ", "missed ", "type ", "mark ", "origin ", "outgoing ");
    }

    @Test
    void sql_reads_exactly_the_documented_keys() throws Exception {
        assertThat(inAllSql("declared (?:->>?|-|#>|@>) '\\{?\"?(\\w+)"))
                .containsExactlyInAnyOrderElementsOf(
                        constants(AttachmentKeys.class).values());
    }

    @Test
    void sql_writes_exactly_the_documented_keys() throws Exception {
        Set<String> written = inAllSql("declared \\|\\| '\\{\"(\\w+)");
        SQL.values().forEach(sql -> written.addAll(objectKeys(sql, "declared \\|\\| ")));
        written.addAll(objectKeys(sql("attach-child.sql"), ""));
        written.addAll(objectKeys(sql("reserve-name.sql"), ""));

        assertThat(written)
                .containsExactlyInAnyOrderElementsOf(
                        constants(AttachmentKeys.class).values());
    }

    @Test
    void a_gain_and_a_promotion_are_written_with_their_released_keys() {
        assertThat(objectKeys(sql("add-gain.sql"), ""))
                .contains(
                        "id",
                        "attachment",
                        "roots",
                        "addsRoots",
                        "entityTypes",
                        "filters",
                        "checked",
                        "upTo",
                        "cursors",
                        "ahead");
        assertThat(objectKeys(sql("open-promotion-proofs.sql"), "select "))
                .containsExactlyInAnyOrder(
                        "attachment", "from", "to", "tokens", "owners", "nodes", "waiting", "accepted", "proved");
    }

    @Test
    void phrases_are_as_released() throws Exception {
        assertThat(constants(StoredCauses.class))
                .containsOnly(
                        Map.entry("ERASED", "erased"),
                        Map.entry("EMPTIED", "emptied"),
                        Map.entry("LEASE_EXPIRED", "its lease was over"),
                        Map.entry("DEFERRED", "deferred by the handler"),
                        Map.entry(
                                "LOCK_CONFLICT",
                                "an open transaction is creating the entity, or holds another lock that the append needs"),
                        Map.entry("STARVED", "starved: "),
                        Map.entry("SLOW_HANDLER", "its handler takes "),
                        Map.entry("TRANSIENT_RULE", "\nTransient by rule: "),
                        Map.entry("TRANSIENT_TAG", "[transient: "),
                        Map.entry("FRAME", "\n  at "),
                        Map.entry("CAUSED_BY", "\nCaused by: "),
                        Map.entry("WRITES_NOTHING", "writes nothing, because "),
                        Map.entry("RESET_FAILED", "the store can't be emptied: "),
                        Map.entry("WRONG_GENERATION", "not switching: the new generation "),
                        Map.entry(
                                "UNORDERED",
                                "the replay was unordered: it went entity by entity, so a read model that joins entities"
                                        + " may be wrong, and a drill is inconclusive. Rebuild again once all nodes run"
                                        + " release 0.9 or later with the same declaration of the child; if they did, their"
                                        + " log has the reason"),
                        Map.entry("DRILL_FINDINGS", "%,d of %,d entities differ"),
                        Map.entry("QUOTES_ENTRY", "an entry "),
                        Map.entry("SQL_STATE", " (SQLSTATE "));
        assertThat(StoredCauses.dropFailed(12, "no disk")).isEqualTo("copy 12 can't be dropped: no disk");
        assertThat(StoredCauses.unroutedType("order")).isEqualTo("entity type 'order'");
    }

    @Test
    void released_causes_are_recognized() {
        String drop = "copy 12 can't be dropped: no disk\n  at Store.drop";
        String findings = "1,200 of 30,000 entities differ from their history: order/1";
        String unrouted = "stream 'billing' lacks events of the entity type 'order', which another process appended";
        List<String> all = List.of(drop, findings, unrouted, "failed: " + drop, "failed: " + findings);

        assertThat(all).filteredOn(StoredCauses::isDropFailed).containsExactly(drop);
        assertThat(unrouted)
                .contains(StoredCauses.unroutedType("order"))
                .doesNotContain(StoredCauses.unroutedType("ord"));
    }

    @Test
    void sql_compares_and_sets_causes_only_with_the_same_phrases() {
        assertThat(inAllSql("\\bcause (?:=|<>|like) '([^'%]+)%?'"))
                .containsExactlyInAnyOrder(
                        StoredCauses.EMPTIED, StoredCauses.LEASE_EXPIRED, StoredCauses.DEFERRED, StoredCauses.STARVED);
        assertThat(inAllSql("repair_refusal like '([^'%]+)%'")).containsExactly(StoredCauses.QUOTES_ENTRY);
        assertThat(sql("begin-after-emptying.sql")).contains("'" + StoredCauses.EMPTIED + "'");
        assertThat(inAllSql("strpos\\(\\w+\\.cause, '([^)]+)'\\)"))
                .containsExactly(
                        StoredCauses.unroutedType("NAME").replace("'", "''").replace("NAME", "' || t.type || '"));
        assertThat(sql("extend-listing-timeout.sql")).contains("%" + StoredCauses.SQL_STATE.stripLeading());
        assertThat(sql("read-warnings.sql"))
                .contains(StoredCauses.SQL_STATE.stripLeading().replace("(", "[(]"));
    }

    @Test
    void an_erasure_writes_and_keeps_the_same_phrases() {
        assertThat(inAllSql("c_erased constant text := '([^']+)'")).containsExactly(StoredCauses.ERASED);
        assertThat(inAllSql("'([^']+)' (?:else '' end )?\\|\\| c_erased")).containsExactly(StoredCauses.STARVED);
        assertThat(inAllSql("cause !~ '([^']+)'"))
                .singleElement()
                .satisfies(kept -> assertThat(String.format(Locale.ROOT, StoredCauses.DRILL_FINDINGS, 1_200, 30_000))
                        .matches(kept));
    }

    private static Map<String, String> constants(Class<?> type) throws IllegalAccessException {
        Map<String, String> constants = new TreeMap<>();
        for (Field field : type.getFields()) {
            constants.put(field.getName(), (String) field.get(null));
        }
        return constants;
    }

    /** Returns the first group of every match in any file. */
    private static Set<String> inAllSql(String regex) {
        Pattern pattern = Pattern.compile(regex);
        Set<String> found = new TreeSet<>();
        SQL.values().forEach(sql -> pattern.matcher(sql).results().forEach(match -> found.add(match.group(1))));
        return found;
    }

    /** Returns the keys of each call of {@code jsonb_build_object} that follows a pattern. */
    private static List<String> objectKeys(String sql, String preceding) {
        List<String> keys = new ArrayList<>();
        Pattern.compile(preceding + "pg_catalog\\.jsonb_build_object\\(")
                .matcher(sql)
                .results()
                .forEach(call -> {
                    List<String> arguments = arguments(sql, call.end());
                    for (int i = 0; i < arguments.size(); i += 2) {
                        keys.add(arguments.get(i).strip().replace("'", ""));
                    }
                });
        return keys;
    }

    private static List<String> arguments(String sql, int from) {
        List<String> arguments = new ArrayList<>();
        boolean quoted = false;
        int depth = 1;
        int start = from;
        for (int i = from; depth > 0; i++) {
            char next = sql.charAt(i);
            if (next == '\'') {
                quoted = !quoted;
            } else if (!quoted) {
                depth += next == '(' ? 1 : next == ')' ? -1 : 0;
                if (depth == 0 || (depth == 1 && next == ',')) {
                    arguments.add(sql.substring(start, i));
                    start = i + 1;
                }
            }
        }
        return arguments;
    }

    private static String sql(String name) {
        List<Path> files =
                SQL.keySet().stream().filter(file -> file.endsWith(name)).toList();
        assertThat(files).as(name).isNotEmpty();
        return String.join("\n", files.stream().map(SQL::get).toList());
    }

    private static Map<Path, String> readSql() {
        Map<Path, String> texts = new TreeMap<>();
        for (String folder : List.of("../src/main/resources", "../documents/src/main/resources")) {
            try (Stream<Path> files = Files.walk(Path.of(folder))) {
                for (Path file :
                        files.filter(one -> one.toString().endsWith(".sql")).toList()) {
                    texts.put(file, Files.readString(file).replaceAll("(?m)^\\s*--.*$", ""));
                }
            } catch (IOException e) {
                throw new UncheckedIOException(e);
            }
        }
        return texts;
    }
}
