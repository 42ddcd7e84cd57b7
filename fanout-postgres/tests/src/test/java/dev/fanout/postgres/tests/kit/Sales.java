// SPDX-License-Identifier: Apache-2.0
package dev.fanout.postgres.tests.kit;

import dev.fanout.Append;
import dev.fanout.EntityRef;
import dev.fanout.Fanout;
import dev.fanout.StreamSpec;
import java.sql.Connection;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.TreeMap;

/** The events of one tenant's shop, and a model of the revenue that uses neither fanout nor the database. */
public final class Sales {

    public static final String STREAM = "sales";

    /** The payload of every event. {@code ordinal} counts the tenant's events from 1, and unused fields are empty. */
    public record Change(long ordinal, String value, String parent, String product) {}

    private static final List<String> COUNTRIES = List.of("BR", "DE", "JP", "PT", "US");

    private final String tenant;
    private final Map<Integer, String> customerCountries = new HashMap<>();
    private final Map<Integer, String> orderCountries = new HashMap<>();
    private final Map<Integer, Long> prices = new HashMap<>();
    private final Map<String, Long> revenue = new TreeMap<>();
    private int events;

    public Sales(String tenant) {
        this.tenant = tenant;
    }

    public static StreamSpec entities(StreamSpec stream) {
        return stream.entities("buyer", "product", "invoice", "purchase", "line");
    }

    public String tenant() {
        return tenant;
    }

    public synchronized int events() {
        return events;
    }

    /** Returns the expected rows, such as {@code BR=100}, sorted by country. */
    public List<String> revenue() {
        return revenue.entrySet().stream()
                .map(row -> row.getKey() + "=" + row.getValue())
                .toList();
    }

    public Append customer(int id, String country) {
        customerCountries.put(id, country);
        return saved("buyer", id, country, "", "");
    }

    public Append deleteCustomer(int id) {
        customerCountries.remove(id);
        return to("buyer", id).deleted("buyer.deleted", new Change(++events, "", "", ""));
    }

    public Append price(int product, long cents) {
        prices.put(product, cents);
        return saved("product", product, "" + cents, "", "");
    }

    /** Counts for the customer's current country. */
    public Append invoice(int id, int customer, long cents) {
        revenue.merge(customerCountries.get(customer), cents, Long::sum);
        return saved("invoice", id, "" + cents, "buyer/" + customer, "");
    }

    /** Keeps the customer's current country for the order's lines. */
    public Append order(int id, int customer) {
        orderCountries.put(id, customerCountries.get(customer));
        return saved("purchase", id, "", "buyer/" + customer, "");
    }

    /** Counts for the order's country, at the product's current price. */
    public Append line(int id, int order, int product) {
        revenue.merge(orderCountries.get(order), prices.get(product), Long::sum);
        return saved("line", id, "", "purchase/" + order, "product/" + product);
    }

    /** Commits one transaction of random changes, as a batch or as single appends. */
    public synchronized void write(Fanout<Connection> fanout, Random random) throws Exception {
        List<Append> appends = new ArrayList<>();
        for (int i = random.nextInt(5); i >= 0; i--) {
            appends.addAll(nextChange(random));
        }
        boolean batch = random.nextBoolean();
        fanout.inTransaction(tx -> batch
                ? fanout.append(tx, appends)
                : appends.stream().map(append -> fanout.append(tx, append)).toList());
    }

    private List<Append> nextChange(Random random) {
        int customer = random.nextInt(4);
        int product = random.nextInt(3);
        int choice = random.nextInt(8);
        int id = events;
        if (choice == 0 || !customerCountries.containsKey(customer)) {
            return List.of(customer(customer, COUNTRIES.get(random.nextInt(COUNTRIES.size()))));
        }
        if (choice == 1 || !prices.containsKey(product)) {
            return List.of(price(product, random.nextLong(1, 1_000)));
        }
        return switch (choice) {
            case 2 -> List.of(deleteCustomer(customer));
            case 3, 4 -> List.of(order(id, customer), line(id, id, product));
            default -> List.of(invoice(id, customer, random.nextLong(1, 1_000)));
        };
    }

    private Append saved(String type, int id, String value, String parent, String product) {
        return to(type, id).event(type + ".saved", new Change(++events, value, parent, product));
    }

    private Append to(String type, int id) {
        return Append.to(new EntityRef(tenant, type, "" + id));
    }
}
