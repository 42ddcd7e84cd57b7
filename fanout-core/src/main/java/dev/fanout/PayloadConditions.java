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

    private final ConditionNode root = new ConditionNode();
    private final long all;

    /** A node in the tree of paths. */
    private static final class ConditionNode {
        private final Map<String, ConditionNode> members = new HashMap<>();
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
        ConditionNode conditionNode = root;
        conditionNode.below |= bit;
        for (String member : FilterPath.keys(condition.path())) {
            conditionNode = conditionNode.members.computeIfAbsent(member, name -> new ConditionNode());
            conditionNode.below |= bit;
        }
        if (condition.operator() == Operator.EXISTS) {
            conditionNode.exists |= bit;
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
        conditionNode.checks.add(new Check(bit, texts, literals));
    }

    /**
     * Returns whether all conditions hold; throws {@link CodecException} if it must read a payload that is not JSON.
     */
    boolean holds(String json) {
        return all == 0 || read(root, new JsonReader(json)) == all;
    }

    private static long read(ConditionNode conditionNode, JsonReader json) {
        return conditionNode.exists
                | switch (json.peek()) {
                    case '{' -> readMembers(conditionNode, json);
                    case '[' -> {
                        json.skip();
                        yield 0;
                    }
                    case '"' -> ofText(conditionNode, json);
                    default -> ofLiteral(conditionNode, json.literal());
                };
    }

    private static long readMembers(ConditionNode conditionNode, JsonReader json) {
        if (conditionNode.members.isEmpty()) {
            json.skip();
            return 0;
        }
        long satisfied = 0;
        json.expect('{');
        if (json.take('}')) {
            return 0;
        }
        do {
            ConditionNode member = conditionNode.members.get(json.string());
            json.expect(':');
            if (member == null) {
                json.skip();
            } else {
                satisfied = (satisfied & ~member.below) | read(member, json);
            }
        } while (json.take(','));
        json.expect('}');
        return satisfied;
    }

    private static long ofText(ConditionNode conditionNode, JsonReader json) {
        if (conditionNode.checks.isEmpty()) {
            json.skip();
            return 0;
        }
        String text = json.string();
        long satisfied = 0;
        for (Check check : conditionNode.checks) {
            satisfied |= check.texts.contains(text) ? check.bit : 0;
        }
        return satisfied;
    }

    private static long ofLiteral(ConditionNode conditionNode, String literal) {
        if (conditionNode.checks.isEmpty()) {
            return 0;
        }
        String form = Character.isLetter(literal.charAt(0)) ? literal : Literals.number(literal);
        long satisfied = 0;
        for (Check check : conditionNode.checks) {
            satisfied |= check.literals.contains(form) ? check.bit : 0;
        }
        return satisfied;
    }
}
