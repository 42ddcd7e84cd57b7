// SPDX-License-Identifier: Apache-2.0
package dev.fanout.examples.springshop.demo;

import dev.fanout.Fanout;
import dev.fanout.Rebuild;
import dev.fanout.Status;
import dev.fanout.postgres.PostgresStore;
import dev.fanout.testkit.TestDatabase;
import java.io.IOException;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.time.Instant;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.awaitility.Awaitility;
import org.springframework.core.io.ClassPathResource;
import org.springframework.jdbc.datasource.init.ResourceDatabasePopulator;

/** The four steps of the demo. Each prints what it observes, and throws if that is wrong. */
final class Demo implements AutoCloseable {

    static final Duration TIMEOUT = Duration.ofMinutes(3);

    private static final String EXPORT_START = "An export starts at line (\\d+)";

    private final TestDatabase database;
    private final Consumer<String> out;
    private final MailServer mail = new MailServer();
    private final Replica first;
    private final Replica second;
    /** The customers whose orders have committed. Each has placed one. */
    private final Set<String> customers = new HashSet<>();

    Demo(TestDatabase database, Consumer<String> out) throws IOException {
        this.database = database;
        this.out = out;
        // Two replicas that run "create table if not exists" at the same moment can collide.
        new ResourceDatabasePopulator(new ClassPathResource("schema.sql")).execute(database.dataSource());
        first = new Replica("shop-1", database, mail);
        second = new Replica("shop-2", database, mail);
    }

    void run() throws IOException, SQLException {
        out.accept("The README's shop starts on two replicas, shop-1 and shop-2, with one PostgreSQL.");
        first.address();
        second.address();
        // Like the command line, this engine is not started. It only reads the status and sends requests.
        try (Fanout<Connection> operator =
                Fanout.builder(PostgresStore.of(database.pool(2))).build()) {
            commitAndRollBack();
            mailOutage(operator);
            killDuringExport();
            rebuild(operator);
            schedule();
        }
        expectAllEffects();
        out.accept("\nAll checks passed: each of the %d orders has its mail, stock and invoice."
                .formatted(customers.size()));
    }

    /** Returns the address of the shop's page. */
    String address() {
        return first.address();
    }

    private void commitAndRollBack() {
        out.accept("\n1. Ada's order commits. Its mail, stock and invoice follow.");
        order(first, "ada");
        expectAllEffects();
        out.accept("   Bob's card has expired, so his order rolls back, with its event. Cy's order commits.");
        check(second.checkOut("bob", "bob@example.com", "expired").isError(), "Bob's order was accepted");
        // Cy's effects come after Bob's would, so their absence is no matter of timing.
        order(second, "cy");
        expectAllEffects();
        printEffects();
    }

    private void mailOutage(Fanout<?> operator) throws IOException {
        out.accept("\n2. The mail server goes down. Three more orders commit, and only their mails wait.");
        mail.close();
        Stream.of("dan", "eve", "fay").forEach(customer -> order(first, customer));
        await("the stock and the invoices", this::stockAndInvoicesMatch);
        printEffects();
        await("a problem in the status", () -> mailProblem(operator).isPresent());
        Status.Problem problem = mailProblem(operator).orElseThrow();
        // The root exception comes first, and the ones that wrap it follow in parentheses.
        String rootCause = problem.cause().replaceFirst(" \\(.*", "");
        out.accept("   The status says: %s: %s".formatted(problem.subject(), rootCause));
        out.accept("   The mail server returns, and fanout's next retry sends the mails.");
        mail.restart();
        expectAllEffects();
        printEffects();
    }

    private static Optional<Status.Problem> mailProblem(Fanout<?> operator) {
        return operator.inspect().problems(operator.status()).stream()
                .filter(problem -> problem.cause().contains("Connection refused"))
                .findFirst();
    }

    private void killDuringExport() throws SQLException {
        for (int i = 100; i < 195; i++) {
            order(i % 2 == 0 ? first : second, "guest-" + i);
        }
        int exported = customers.size();
        out.accept("\n3. A job exports %d orders, while further orders arrive.".formatted(exported));
        Replica killed;
        try (Connection connection = database.connect();
                Statement statement = connection.createStatement()) {
            // The export waits for this uncommitted line, so it cannot end before the kill.
            connection.setAutoCommit(false);
            statement.execute("insert into export_line values ('all', 'guest-150', '')");
            first.requestExport("all");
            await(
                    "half of the export",
                    () -> exportedLines() == exported / 2 && exporter().isPresent());
            killed = exporter().orElseThrow();
            for (int i = 0; i < 20; i++) {
                order(killed, "extra-" + i);
            }
            killed.close();
            out.accept("   The demo kills the job's replica with SIGKILL, during the statement after line %d."
                    .formatted(exportedLines()));
            connection.rollback();
        }
        Replica survivor = killed.equals(first) ? second : first;
        await("the export's second start", () -> !survivor.logged(EXPORT_START).isEmpty());
        killed.restart();
        int resumedAt = Integer.parseInt(survivor.logged(EXPORT_START).getFirst());
        check(resumedAt > exported / 2, "The export started again at line " + resumedAt);
        await("the end of the export", () -> exportedLines() == exported);
        out.accept("   The other replica resumes it at line %d, and ends at line %d."
                .formatted(resumedAt, exportedLines()));
        expectAllEffects();
        printEffects();
        killed.address();
    }

    private Optional<Replica> exporter() {
        return Stream.of(first, second)
                .filter(replica -> !replica.logged(EXPORT_START).isEmpty())
                .findFirst();
    }

    private long exportedLines() {
        return database.number("select count(*) from export_line");
    }

    private void rebuild(Fanout<?> operator) {
        String right = "[{\"item\":\"teapot\",\"orders\":" + customers.size() + "}]";
        await("the read model", () -> first.sales().equals(right));
        database.execute("update sale set orders = 7");
        String damaged = first.sales();
        out.accept("\n4. The killed replica is back. A bug damages a read model: %s".formatted(damaged));
        operator.rebuilds().request("sales", TIMEOUT);
        Set<String> answers = new HashSet<>();
        await("the rebuild", () -> {
            answers.add(first.sales());
            return operator.rebuilds().latest("sales").orElseThrow().state() == Rebuild.State.DONE;
        });
        check(Set.of(damaged, right).containsAll(answers), "During the rebuild, the shop answered " + answers);
        check(first.sales().equals(right), "After the rebuild, the shop answers " + first.sales());
        out.accept("   fanout rebuilds it from the events, while the old rows keep answering. Then: %s"
                .formatted(first.sales()));
    }

    private void schedule() {
        Instant since = Instant.now();
        await("three reports", () -> reportsDueAfter(since).stream().distinct().count() >= 3);
        List<Instant> runs = reportsDueAfter(since);
        check(runs.stream().distinct().count() == runs.size(), "A report ran twice: " + runs);
        out.accept("   Both replicas have a schedule. Each of its next %d runs was on only one of them."
                .formatted(runs.size()));
    }

    private List<Instant> reportsDueAfter(Instant since) {
        return Stream.of(first, second)
                .flatMap(replica -> replica.logged("Wrote the report of (\\S+Z)").stream())
                .map(Instant::parse)
                .filter(since::isBefore)
                .toList();
    }

    private void order(Replica replica, String customer) {
        String email = customer + "@example.com";
        check(replica.checkOut(customer, email, "valid").is2xxSuccessful(), replica + " refused an order");
        customers.add(email);
    }

    private void expectAllEffects() {
        await(
                "one mail, item and invoice for each order",
                () -> stockAndInvoicesMatch() && mail.recipients().equals(customers));
    }

    private boolean stockAndInvoicesMatch() {
        return orders() == customers.size() && reserved() == customers.size() && invoices() == customers.size();
    }

    private void printEffects() {
        out.accept("   Orders: %d, customers mailed: %d, items reserved: %d, invoices: %d"
                .formatted(orders(), mail.recipients().size(), reserved(), invoices()));
    }

    private long orders() {
        return database.number("select count(*) from orders");
    }

    private long reserved() {
        return database.number("select coalesce(sum(reserved), 0) from stock");
    }

    private long invoices() {
        return database.number("select count(*) from invoice");
    }

    private static void await(String result, Callable<Boolean> isReached) {
        Awaitility.await(result).atMost(TIMEOUT).pollInSameThread().until(isReached);
    }

    private static void check(boolean isRight, String failure) {
        if (!isRight) {
            throw new IllegalStateException(failure);
        }
    }

    @Override
    public void close() {
        first.close();
        second.close();
        mail.close();
    }
}
