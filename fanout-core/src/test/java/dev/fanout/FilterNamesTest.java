// SPDX-License-Identifier: Apache-2.0
package dev.fanout;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

import dev.fanout.internal.json.Jackson3Codec;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Filters can name any event type and any key. */
class FilterNamesTest {

    @Test
    void a_key_in_brackets_is_one_step() {
        Filter key = Filter.anyType().where("payload[\"a.b\"].c").equalTo(1);
        Filter nested = Filter.anyType().where("payload.a.b.c").equalTo(1);

        assertPassing(event("t", "{\"a.b\": {\"c\": 1}}"), List.of(key), List.of(nested));
        assertPassing(event("t", "{\"a\": {\"b\": {\"c\": 1}}}"), List.of(nested), List.of(key));
    }

    @ParameterizedTest
    @ValueSource(strings = {"", "first name", "a\"]b", "a\\b", "xs:id", "*", "a\nb"})
    void any_key_can_be_named(String key) {
        String quoted = Literals.quoted(key);
        Filter filter = Filter.anyType().where("payload.in[" + quoted + "]").equalTo(1);

        assertPassing(event("t", "{\"in\": {" + quoted + ": 1}}"), List.of(filter), List.of());
    }

    @Test
    void both_spellings_of_a_plain_key_are_the_same_path() {
        assertThat(Filter.anyType().where("payload[\"a\"]").exists())
                .isEqualTo(Filter.anyType().where("payload.a").exists());
    }

    @Test
    void an_asterisk_in_a_type_is_no_wildcard() {
        Filter star = Filter.type("\\*");
        Filter dotStar = Filter.type("a.\\*");
        Filter prefix = Filter.type("a.*");
        Filter backslashes = Filter.type("App\\Events\\\\*.*");

        assertPassing(event("a.b", "1"), List.of(prefix), List.of(star, dotStar));
        assertPassing(event("a.*", "1"), List.of(prefix, dotStar), List.of(star));
        assertPassing(event("*", "1"), List.of(star), List.of(prefix, dotStar));
        assertPassing(event("App\\Events\\*.x", "1"), List.of(backslashes), List.of(star));
    }

    @Test
    @SuppressWarnings("CheckReturnValue") // the calls throw
    void huge_arguments_give_short_messages_of_one_line() {
        String huge = "x\n".repeat(100_000);
        for (Runnable use : List.<Runnable>of(
                () -> Filter.type(huge),
                () -> Filter.parse(huge),
                () -> Filter.parse("{\"" + huge + "\": 1}"),
                () -> Filter.anyType().where(huge),
                () -> Filter.anyType().where("payload[\"" + huge + "\"]"),
                () -> Filter.anyType().where("payload.a").equalTo(List.of(huge)),
                () -> new Filter.Condition("payload.a", Filter.Operator.EQUALS, List.of(huge)))) {
            assertThatIllegalArgumentException().isThrownBy(use::run).withMessageMatching(".{1,600}");
        }
    }

    /** Checks the filters themselves, their stored form and the index. */
    private static void assertPassing(Event event, List<Filter> passing, List<Filter> others) {
        FilterIndex<Filter> index = new FilterIndex<>();
        passing.forEach(filter -> index.put(filter, Filter.parse(filter.json())));
        others.forEach(filter -> index.put(filter, Filter.parse(filter.json())));

        assertThat(passing).allMatch(filter -> filter.passes(event));
        assertThat(others).noneMatch(filter -> filter.passes(event));
        assertThat(index.passing(event)).containsExactlyInAnyOrderElementsOf(passing);
    }

    private static Event event(String type, String json) {
        return new Event(
                new UUID(0, 1),
                EntityRef.of("asset", "1"),
                1,
                type,
                Payload.of(json, new Jackson3Codec()),
                Map.of(),
                Instant.EPOCH,
                false);
    }
}
