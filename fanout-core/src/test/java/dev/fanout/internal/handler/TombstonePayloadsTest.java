// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.handler;

import static org.assertj.core.api.Assertions.assertThat;

import dev.fanout.EntityRef;
import java.time.DayOfWeek;
import java.util.Map;
import java.util.UUID;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class TombstonePayloadsTest {

    record Numbered(String tenant, long clubMemberId) {}

    record MemberId(UUID value) {}

    record Wrapped(MemberId id) {}

    record Day(DayOfWeek id) {}

    record WithReason(String id, String reason) {}

    record Mail(String email) {}

    record TwoIds(String id, String clubMemberId) {}

    static final class Swapped {
        final String id;
        final String tenantId;

        Swapped(String tenantId, String id) {
            this.id = id;
            this.tenantId = tenantId;
        }
    }

    static final class Bean {
        int id;
    }

    static final class WithSetter {
        private String id;

        public String getId() {
            return id;
        }

        public void setId(String id) {
            this.id = id;
        }
    }

    static final class WithoutSetter {
        private String id;

        public String getId() {
            return id;
        }
    }

    @Test
    void a_private_field_is_set_only_through_its_setter() {
        assertThat(TombstonePayloads.of(WithSetter.class, member("42")).getId()).isEqualTo("42");
        assertThat(TombstonePayloads.of(WithoutSetter.class, member("42"))).isNull();
    }

    @Test
    void records_and_classes_get_the_id_and_the_tenant() {
        UUID uuid = UUID.randomUUID();

        assertThat(TombstonePayloads.of(Numbered.class, member("42"))).isEqualTo(new Numbered("acme", 42));
        assertThat(TombstonePayloads.of(Wrapped.class, member(uuid.toString())))
                .isEqualTo(new Wrapped(new MemberId(uuid)));
        assertThat(TombstonePayloads.of(Day.class, member("MONDAY"))).isEqualTo(new Day(DayOfWeek.MONDAY));
        assertThat(TombstonePayloads.of(Bean.class, member("42"))).hasFieldOrPropertyWithValue("id", 42);
        assertThat(TombstonePayloads.of(Swapped.class, member("42")))
                .hasFieldOrPropertyWithValue("id", "42")
                .hasFieldOrPropertyWithValue("tenantId", "acme");
    }

    @ParameterizedTest
    @ValueSource(
            classes = {
                WithReason.class,
                Mail.class,
                TwoIds.class,
                Day.class,
                Wrapped.class,
                Map.class,
                String.class,
                Object.class,
                Void.class
            })
    void no_value_is_invented(Class<?> type) {
        assertThat(TombstonePayloads.of(type, member("42"))).isNull();
    }

    @ParameterizedTest
    @ValueSource(strings = {"007", "+7", "seven", "99999999999999999999"})
    void an_id_never_becomes_that_of_another_entity(String id) {
        assertThat(TombstonePayloads.of(Numbered.class, member(id))).isNull();
    }

    private static EntityRef member(String id) {
        return new EntityRef("acme", "club-member", id);
    }
}
