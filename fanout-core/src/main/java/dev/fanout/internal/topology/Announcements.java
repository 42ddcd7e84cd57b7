// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.topology;

import dev.fanout.Filter;
import dev.fanout.InstanceSpec;
import dev.fanout.Rate;
import dev.fanout.RateLimits.Target;
import dev.fanout.internal.store.Leases.Node;
import java.net.URLDecoder;
import java.net.URLEncoder;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Writes and reads the entries of {@link Node#children()}. Other classes only collect and compare entries.
 *
 * <p>The entries are a stored format, in the column {@code node.children}: nodes of different releases MUST agree on them.
 * A new format MUST end with a parenthesis, so that no release shows it as a child. Readers ignore unknown formats, and throw if
 * they cannot parse a value that they were asked for.
 *
 * <p>Each entry says something about its node. Capitals stand for fingerprints: 64-bit hashes in hexadecimal.
 *
 * <ul>
 *   <li>{@code child}: It can run the child.
 *   <li>{@code child@}: It can also write the child's later generations.
 *   <li>{@code queue(function)}: It has this filter function for the queue's instances.
 *   <li>{@code ?child(FILTER)}: It declares the child with this filter.
 *   <li>{@code ?queue/INSTANCE(json)}: It declares the instance with this filter.
 *   <li>{@code ~child(PT5S)}: It declares a delay that waits to be stored.
 *   <li>{@code #audit(name)}: It can run the audit.
 *   <li>{@code #no-reset(child)}: It would refuse to rebuild the child.
 *   <li>{@code #table(child name)}: It declares this table for the child. The name is URL-encoded.
 *   <li>{@code #strict-order(child)}: It declares a strict order for the child.
 *   <li>{@code #given-up(child reason)}: It has given up a child that no other node can run. The reason is URL-encoded.
 *   <li>{@code #rate(TARGET 50/s)}: It declares this rate limit.
 *   <li>{@code #handler(name CODE FILTER application)}: It declares the handler. The application's name may be empty.
 *   <li>{@code #handler-class(name CLASS)}: It has this class in the handler.
 *   <li>{@code #renames(old new)}: Its upcasters rename this event type. Both types are URL-encoded.
 *   <li>{@code #dead(node:heartbeat)}: It saw another node's heartbeat stay at this count for a lease length.
 * </ul>
 */
public final class Announcements {

    private static final String RENAMES = "#renames(";

    private Announcements() {}

    /** Returns the names of the children that a node can run. */
    public static Set<String> children(Node node) {
        return node.children().stream()
                .filter(entry -> !entry.endsWith("@") && !entry.endsWith(")"))
                .collect(Collectors.toSet());
    }

    public static boolean canRun(Node node, String child) {
        return node.children().contains(child);
    }

    public static boolean hasAll(Node node, Set<String> entries) {
        return node.children().containsAll(entries);
    }

    /**
     * Returns the entry needed to write a generation. MUST NOT be the bare name for a later generation: a process
     * whose projection has no generations would silently write to the first.
     */
    public static String generation(String child, int generation) {
        return generation == 0 ? child : child + "@";
    }

    /** Cannot collide with a child's name, which contains no parenthesis. */
    public static String function(String queue, String function) {
        return queue + "(" + function + ")";
    }

    public static boolean isFunctionOf(String queue, String entry) {
        return entry.startsWith(queue + "(");
    }

    public static String audit(String audit) {
        return "#audit(" + audit + ")";
    }

    /** Returns the entry by which a node says that it would refuse to rebuild a child. */
    public static String withoutReset(String child) {
        return "#no-reset(" + child + ")";
    }

    public static boolean lacksReset(Node node, String child) {
        return node.children().contains(withoutReset(child));
    }

    public static String table(String child, String table) {
        return tablePrefix(child) + URLEncoder.encode(table, StandardCharsets.UTF_8) + ")";
    }

    /** Returns the sorted names of the tables that a node declares for a child. */
    public static List<String> tables(Node node, String child) {
        return values(node, tablePrefix(child))
                .map(table -> URLDecoder.decode(table, StandardCharsets.UTF_8))
                .sorted()
                .toList();
    }

    private static String tablePrefix(String child) {
        return "#table(" + child + " ";
    }

    public static String strictOrder(String child) {
        return "#strict-order(" + child + ")";
    }

    public static boolean hasStrictOrder(Node node, String child) {
        return node.children().contains(strictOrder(child));
    }

    /** MUST encode the reason: a character that the database cannot store would block all of the node's entries. */
    public static String givenUp(String child, String reason) {
        return givenUpPrefix(child) + URLEncoder.encode(reason, StandardCharsets.UTF_8) + ")";
    }

    /** Returns why a node does not run a child that it declares. */
    public static Stream<String> reasonsToGiveUp(Node node, String child) {
        return values(node, givenUpPrefix(child)).map(reason -> URLDecoder.decode(reason, StandardCharsets.UTF_8));
    }

    private static String givenUpPrefix(String child) {
        return "#given-up(" + child + " ";
    }

    public static String rename(String type, String newType) {
        return RENAMES + URLEncoder.encode(type, StandardCharsets.UTF_8) + " "
                + URLEncoder.encode(newType, StandardCharsets.UTF_8) + ")";
    }

    /** Returns whether a node renames a type that the first filter accepts to one that the second accepts. */
    public static boolean renames(Node node, Filter from, Filter to) {
        return values(node, RENAMES)
                .map(text -> text.split(" ", 2))
                .anyMatch(types -> from.passesType(URLDecoder.decode(types[0], StandardCharsets.UTF_8))
                        && to.passesType(URLDecoder.decode(types[1], StandardCharsets.UTF_8)));
    }

    public static String dead(long node, long heartbeat) {
        return "#dead(" + node + ":" + heartbeat + ")";
    }

    /** Returns whether an observer has seen a node's current heartbeat stand still for a lease length. */
    public static boolean isReportedDead(List<Node> observers, Node node) {
        String verdict = dead(node.no(), node.heartbeat());
        return observers.stream().anyMatch(observer -> observer.children().contains(verdict));
    }

    public static String filter(String child, DeclaredFilter filter) {
        return filterPrefix(child) + filter.fingerprint() + ")";
    }

    /** Returns whether a node declares a child with a filter. A child without a filter is advertised by its name alone. */
    public static boolean declares(Node node, String child, DeclaredFilter filter) {
        return filter.text().isEmpty()
                ? entries(node, filterPrefix(child)).findAny().isEmpty()
                : node.children().contains(filter(child, filter));
    }

    private static String filterPrefix(String subject) {
        return "?" + subject + "(";
    }

    public static String instanceFilter(String queue, InstanceSpec instance) {
        return instancePrefix(queue, instance) + instance.filter().json() + ")";
    }

    /** Returns the distinct filters that nodes declare for an instance, in the same order on every node. */
    public static List<Filter> instanceFilters(List<Node> nodes, String queue, InstanceSpec instance) {
        String prefix = instancePrefix(queue, instance);
        return nodes.stream()
                .flatMap(node -> entries(node, prefix))
                .distinct()
                .sorted()
                .map(entry -> Filter.parse(value(entry, prefix)))
                .toList();
    }

    private static String instancePrefix(String queue, InstanceSpec instance) {
        return filterPrefix(queue + "/" + Filters.fingerprint(instance.tenant() + "\n" + instance.id()));
    }

    public static String delay(String child, Duration delay) {
        return delayPrefix(child) + delay + ")";
    }

    public static Optional<Duration> proposedDelay(Node node, String child) {
        return values(node, delayPrefix(child)).map(Duration::parse).findAny();
    }

    private static String delayPrefix(String child) {
        return "~" + child + "(";
    }

    public static String rate(Target target, Rate rate) {
        return ratePrefix(target) + rate + ")";
    }

    public static Stream<Rate> rates(List<Node> nodes, Target target) {
        String prefix = ratePrefix(target);
        return nodes.stream().flatMap(node -> values(node, prefix)).map(Rate::parse);
    }

    private static String ratePrefix(Target target) {
        String name = String.join("\n", target.child(), target.scope().name(), target.tenant(), target.instance());
        return "#rate(" + Filters.fingerprint(name) + " ";
    }

    public static Set<String> handler(String name, HandlerOrigin origin) {
        Set<String> entries = new HashSet<>();
        entries.add(handlerPrefix(name) + origin.code() + " " + origin.filter() + " " + origin.application() + ")");
        origin.classes().forEach(one -> entries.add(classPrefix(name) + one + ")"));
        return entries;
    }

    /** Returns the origins of a node's handler. */
    public static Stream<HandlerOrigin> origins(Node node, String handler) {
        return values(node, handlerPrefix(handler))
                .map(text -> text.split(" ", 3))
                .map(parts -> new HandlerOrigin(
                        parts[0],
                        parts[1],
                        parts[2],
                        values(node, classPrefix(handler)).collect(Collectors.toSet())));
    }

    private static String handlerPrefix(String handler) {
        return "#handler(" + handler + " ";
    }

    private static String classPrefix(String handler) {
        return "#handler-class(" + handler + " ";
    }

    private static Stream<String> entries(Node node, String prefix) {
        return node.children().stream().filter(entry -> entry.startsWith(prefix));
    }

    private static Stream<String> values(Node node, String prefix) {
        return entries(node, prefix).map(entry -> value(entry, prefix));
    }

    private static String value(String entry, String prefix) {
        return entry.substring(prefix.length(), entry.length() - 1);
    }
}
