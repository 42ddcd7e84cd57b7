// SPDX-License-Identifier: Apache-2.0
package dev.fanout.kafka;

import dev.fanout.Event;
import dev.fanout.FanoutException;
import java.util.List;
import java.util.function.Function;

/**
 * Chooses an event's topic from a fixed list. The list lets a tombstone reach every topic that may hold its entity.
 *
 * @param topics the topics, which may hold placeholders
 * @param function returns one of them
 */
record TopicChoice(List<String> topics, Function<? super Event, String> function) {

    /** The message omits the function's result, which may come from the payload. */
    String choose(Event event) {
        String topic = function.apply(event);
        if (topic == null || !topics.contains(topic)) {
            throw new UndeclaredTopicException("the topic function returned none of " + topics
                    + ": correct it or add the topic to topics(..), then requeue");
        }
        return topic;
    }

    /** The function returned a topic that no tombstone would reach. */
    static final class UndeclaredTopicException extends FanoutException {

        private static final long serialVersionUID = 1L;

        UndeclaredTopicException(String message) {
            super(message);
        }
    }
}
