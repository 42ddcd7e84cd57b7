// SPDX-License-Identifier: Apache-2.0
package dev.fanout;

import dev.fanout.Filter.Condition;
import dev.fanout.Filter.Operator;
import dev.fanout.internal.text.JsonText;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import tools.jackson.core.JsonParser;
import tools.jackson.core.JsonToken;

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

    /** A comparison. Strings are kept unquoted, as the parser returns them. */
    private record Check(long bit, Set<String> texts, Set<String> literals) {}

    /** Compiles up to 64 conditions. */
    PayloadConditions(List<Condition> conditions) {
        for (int i = 0; i < conditions.size(); i++) {
            add(conditions.get(i), 1L << i);
        }
        this.all = root.below;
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
                texts.add(JsonText.read(value, JsonParser::getString));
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
        return all == 0 || JsonText.read(json, parser -> read(root, parser) == all);
    }

    /** Reads the value that starts at the current token, and returns the conditions that it satisfies. */
    private static long read(ConditionNode conditionNode, JsonParser json) {
        JsonToken token = json.currentToken();
        long satisfied = conditionNode.exists;
        if (token == JsonToken.START_OBJECT) {
            for (String name = json.nextName(); name != null; name = json.nextName()) {
                ConditionNode member = conditionNode.members.get(name);
                json.nextToken();
                if (member == null) {
                    json.skipChildren();
                } else {
                    satisfied = (satisfied & ~member.below) | read(member, json);
                }
            }
        } else if (token == JsonToken.START_ARRAY || conditionNode.checks.isEmpty()) {
            json.skipChildren();
        } else {
            boolean isText = token == JsonToken.VALUE_STRING;
            String value = isText ? json.getString() : Literals.read(json);
            for (Check check : conditionNode.checks) {
                satisfied |= (isText ? check.texts : check.literals).contains(value) ? check.bit : 0;
            }
        }
        return satisfied;
    }
}
