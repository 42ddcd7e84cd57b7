// SPDX-License-Identifier: Apache-2.0
package dev.fanout;

import dev.fanout.Filter.Condition;
import dev.fanout.Filter.Operator;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * Evaluates payload conditions in one pass over the JSON text. The paths form a tree that is walked along with the
 * document, and all other members are skipped. Each condition is one bit of a {@code long} mask.
 *
 * <p>As in {@code jsonb}, the last of duplicate members wins. Immutable.
 */
final class PayloadConditions {

    private final Node root = new Node();
    private final long all;

    /** A node in the tree of paths. */
    private static final class Node {
        private final Map<String, Node> members = new HashMap<>();
        private final List<Check> checks = new ArrayList<>();
        private long exists;
        private long below;
    }

    /** A comparison. Strings are kept unquoted, as the reader returns them. */
    private record Check(long bit, Set<String> texts, Set<String> literals) {}

    private PayloadConditions(List<Condition> conditions) {
        for (int i = 0; i < conditions.size(); i++) {
            add(conditions.get(i), 1L << i);
        }
        this.all = root.below;
    }

    /** Compiles up to 64 conditions. */
    static PayloadConditions of(List<Condition> conditions) {
        return new PayloadConditions(conditions);
    }

    private void add(Condition condition, long bit) {
        Node node = root;
        node.below |= bit;
        for (String member : FilterPath.keys(condition.path())) {
            node = node.members.computeIfAbsent(member, name -> new Node());
            node.below |= bit;
        }
        if (condition.operator() == Operator.EXISTS) {
            node.exists |= bit;
            return;
        }
        Set<String> texts = new HashSet<>();
        Set<String> literals = new HashSet<>();
        for (String value : condition.values()) {
            if (value.startsWith("\"")) {
                texts.add(new JsonReader(value).string());
            } else {
                literals.add(value);
            }
        }
        node.checks.add(new Check(bit, texts, literals));
    }

    /**
     * Returns whether all conditions hold; throws {@link CodecException} if it must read a payload that is not JSON.
     */
    boolean holds(String json) {
        return all == 0 || read(root, new JsonReader(json)) == all;
    }

    private static long read(Node node, JsonReader json) {
        return node.exists
                | switch (json.peek()) {
                    case '{' -> readMembers(node, json);
                    case '[' -> {
                        json.skip();
                        yield 0;
                    }
                    case '"' -> ofText(node, json);
                    default -> ofLiteral(node, json.literal());
                };
    }

    private static long readMembers(Node node, JsonReader json) {
        if (node.members.isEmpty()) {
            json.skip();
            return 0;
        }
        long held = 0;
        json.expect('{');
        if (json.take('}')) {
            return 0;
        }
        do {
            Node member = node.members.get(json.string());
            json.expect(':');
            if (member == null) {
                json.skip();
            } else {
                held = (held & ~member.below) | read(member, json);
            }
        } while (json.take(','));
        json.expect('}');
        return held;
    }

    private static long ofText(Node node, JsonReader json) {
        if (node.checks.isEmpty()) {
            json.skip();
            return 0;
        }
        String text = json.string();
        long held = 0;
        for (Check check : node.checks) {
            held |= check.texts.contains(text) ? check.bit : 0;
        }
        return held;
    }

    private static long ofLiteral(Node node, String literal) {
        if (node.checks.isEmpty()) {
            return 0;
        }
        String form = Character.isLetter(literal.charAt(0)) ? literal : Literals.number(literal);
        long held = 0;
        for (Check check : node.checks) {
            held |= check.literals.contains(form) ? check.bit : 0;
        }
        return held;
    }
}
