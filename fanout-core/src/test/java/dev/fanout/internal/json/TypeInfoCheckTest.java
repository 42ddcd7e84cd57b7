// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.json;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.annotation.JsonCreator;
import com.fasterxml.jackson.annotation.JsonIgnore;
import com.fasterxml.jackson.annotation.JsonProperty;
import com.fasterxml.jackson.annotation.JsonTypeInfo;
import dev.fanout.Codec;
import java.io.ByteArrayOutputStream;
import java.io.PrintStream;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicInteger;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

class TypeInfoCheckTest {

    private static final Charge CHARGE = new Charge(1);

    interface Movement {}

    record Charge(int cents) implements Movement {}

    record Refund(int cents) implements Movement {}

    record Booked(@Nullable Movement movement) {}

    record Grouped(Map<String, List<? extends Movement>> movements) {}

    record Maybe(Optional<Movement> movement) {}

    abstract static class Envelope<T> {
        public @Nullable T content;
    }

    static class Wrapped extends Envelope<Movement> {}

    static class Batch {
        public Envelope<?>[] envelopes = {new Wrapped()};
    }

    @JsonTypeInfo(use = JsonTypeInfo.Id.NAME)
    sealed interface Tagged {}

    record Fee(int cents) implements Tagged {}

    interface Created {
        @JsonCreator
        static Created of(@JsonProperty("cents") int cents) {
            return new Tip(cents);
        }
    }

    record Tip(int cents) implements Created {}

    record Complete(
            Tagged tagged,
            Created created,
            Charge concrete,
            @JsonIgnore Movement ignored,
            @JsonTypeInfo(use = JsonTypeInfo.Id.CLASS) Movement annotated) {}

    record Converted(Booked booked) {
        @JsonCreator(mode = JsonCreator.Mode.DELEGATING)
        static Converted of(Map<String, Object> json) {
            return new Converted(new Booked(new Charge(json.size())));
        }
    }

    static List<Codec> codecs() {
        return List.of(new Jackson2Codec(), new Jackson3Codec());
    }

    @ParameterizedTest
    @MethodSource("codecs")
    void warnsOnceAtTheFirstValue(Codec codec) {
        assertThat(log(codec, new Booked(null), new Grouped(Map.of("a", List.of()))))
                .isEmpty();
        assertThat(log(codec, new Booked(CHARGE), new Booked(new Refund(1))))
                .contains("WARN", "Booked.movement", "$Movement")
                .containsOnlyOnce("@JsonTypeInfo");
        assertThat(log(codec, List.of(new Grouped(Map.of("a", List.of(CHARGE))))))
                .contains("Grouped.movements");
        assertThat(log(codec, new Batch())).contains("Batch.envelopes");
        Wrapped wrapped = new Wrapped();
        wrapped.content = CHARGE;
        assertThat(log(codec, wrapped)).contains("Wrapped.content");
    }

    @Test
    void warnsOfAnOptionalValue() {
        assertThat(log(new Jackson3Codec(), new Maybe(Optional.empty()), new Maybe(Optional.of(CHARGE))))
                .contains("Maybe.movement");
    }

    @ParameterizedTest
    @MethodSource("codecs")
    void isSilentIfTheClassIsKnownOnDecoding(Codec codec) {
        assertThat(log(
                        codec,
                        CHARGE,
                        new Complete(new Fee(1), new Tip(1), CHARGE, CHARGE, CHARGE),
                        new Converted(new Booked(CHARGE))))
                .isEmpty();
    }

    static class Numbered {
        static final AtomicInteger CREATED = new AtomicInteger();
        public int number = CREATED.incrementAndGet();
        public Movement movement = CHARGE;
    }

    @ParameterizedTest
    @MethodSource("codecs")
    void callsNoConstructor(Codec codec) {
        Numbered payload = new Numbered();
        assertThat(log(codec, payload)).contains("Numbered.movement");
        assertThat(Numbered.CREATED).hasValue(payload.number);
    }

    static String log(Codec codec, Object... payloads) {
        PrintStream original = System.err;
        ByteArrayOutputStream log = new ByteArrayOutputStream();
        System.setErr(new PrintStream(log, true, UTF_8));
        try {
            for (Object payload : payloads) {
                assertThat(codec.encode(payload)).isNotEmpty();
            }
        } finally {
            System.setErr(original);
        }
        return String.join(
                "\n",
                log.toString(UTF_8)
                        .lines()
                        .filter(line -> line.contains("Test$"))
                        .toList());
    }
}
