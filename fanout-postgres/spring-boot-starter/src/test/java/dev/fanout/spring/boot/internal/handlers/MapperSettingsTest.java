// SPDX-License-Identifier: Apache-2.0
package dev.fanout.spring.boot.internal.handlers;

import static com.fasterxml.jackson.annotation.JsonInclude.Include.NON_ABSENT;
import static dev.fanout.spring.boot.internal.handlers.Applications.TIMEOUT;
import static dev.fanout.spring.boot.internal.handlers.Applications.append;
import static dev.fanout.spring.boot.internal.handlers.Applications.deliver;
import static dev.fanout.spring.boot.internal.handlers.Applications.engine;
import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.annotation.JsonCreator;
import com.fasterxml.jackson.annotation.JsonInclude;
import com.fasterxml.jackson.annotation.JsonProperty;
import dev.fanout.Append;
import dev.fanout.Codec;
import dev.fanout.StartRefusedException;
import dev.fanout.Upcaster;
import dev.fanout.spring.boot.BootJackson;
import dev.fanout.spring.boot.FanoutProjection;
import dev.fanout.spring.boot.OnEvent;
import dev.fanout.spring.boot.autoconfigure.FanoutCodecAutoConfiguration;
import dev.fanout.testkit.FanoutTest;
import dev.fanout.testkit.TestDatabase;
import java.lang.invoke.MethodHandles;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.regex.Pattern;
import javax.sql.DataSource;
import javax.tools.ToolProvider;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedClass;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.core.NestedExceptionUtils;

/** Upgrades an application whose mapper is configured for REST responses. */
@FanoutTest
@ParameterizedClass
@EnumSource(BootJackson.class)
class MapperSettingsTest {

    private static final String WRAP = "serialization.wrap-root-value=true";
    private static final String UNWRAP = "deserialization.unwrap-root-value=true";

    @TempDir
    Path classes;

    private final BootJackson jackson;
    private final int version;
    private DataSource dataSource;

    MapperSettingsTest(BootJackson jackson) {
        this.jackson = jackson;
        this.version = jackson == BootJackson.JACKSON_2 ? 2 : 3;
    }

    record Placed(String item, List<String> notes) {}

    @JsonInclude(NON_ABSENT)
    record Absent(Optional<String> coupon, OptionalInt count, Optional<String> text) {}

    public static class AbsentMembers {
        @JsonInclude(NON_ABSENT)
        public final Optional<String> created;

        @JsonInclude(NON_ABSENT)
        public Optional<String> set = Optional.of("initial");

        @JsonCreator
        public AbsentMembers(@JsonProperty("created") Optional<String> created) {
            this.created = created;
        }
    }

    public static class Patch {
        public Optional<String> kept;
        public Optional<String> cleared;
    }

    @FanoutProjection(name = "view", stream = "orders", fromHistory = true)
    static class View {
        final List<Placed> seen = new CopyOnWriteArrayList<>();

        @OnEvent("order.placed")
        void placed(Placed placed) {
            seen.add(placed);
        }
    }

    @BeforeEach
    void connect(TestDatabase database) {
        database.reset();
        dataSource = database.pool(6);
    }

    @Test
    void the_handler_receives_empty_values_and_a_key_from_before_the_upgrade_still_repeats() throws Exception {
        Placed empty = new Placed("", List.of());
        Append keyed = Append.to("order", "1").key("request").event("order.placed", empty);
        runner(earlierCodec()).run(context -> append(context, keyed));

        runner(View.class).run(context -> {
            assertThat(append(context, keyed).repeated()).isTrue();
            deliver(context, "order.placed", empty);

            assertThat(context.getBean(View.class).seen).containsExactly(new Placed(null, null), empty);
        });
    }

    @Test
    void an_optional_is_omitted_only_if_it_arrives_unchanged() {
        AbsentMembers members = new AbsentMembers(Optional.empty());
        members.set = Optional.empty();
        Patch patch = new Patch();
        patch.cleared = Optional.empty();
        Map<Object, String> written = Map.of(
                new Absent(Optional.empty(), OptionalInt.empty(), Optional.of("")),
                "{\"text\":\"\"}",
                members,
                "{\"set\":null}",
                patch,
                "{\"cleared\":null}");

        runner().run(context -> written.forEach((payload, json) -> {
            Codec codec = context.getBean(Codec.class);
            Object received = codec.decode(json, payload.getClass());

            assertThat(codec.encode(payload)).isEqualTo(json);
            assertThat(received).usingRecursiveComparison().isEqualTo(payload);
        }));
    }

    @ParameterizedTest
    @ValueSource(strings = {WRAP, UNWRAP, WRAP + " " + UNWRAP})
    void root_wrapping_refuses_the_start_and_the_bean_for_a_new_application_works(String properties) throws Exception {
        runner().withPropertyValues(ofMapper(properties))
                .run(context -> assertThat(context)
                        .getFailure()
                        .rootCause()
                        .isInstanceOf(StartRefusedException.class)
                        .hasMessageContainingAll("@Bean Codec", "Codec.basedOn(", "Codec.jackson" + version + "("));

        runner(View.class, remedy(0)).withPropertyValues(ofMapper(properties)).run(context -> {
            var appended = append(context, Append.to("order", "1").event("order.placed", new Placed("", List.of())));
            engine(context).awaitApplied(appended, TIMEOUT);

            assertThat(context.getBean(Codec.class).encode(Map.of("a", ""))).isEqualTo("{\"a\":\"\"}");
            assertThat(context.getBean(View.class).seen).containsExactly(new Placed("", List.of()));
        });
    }

    @ParameterizedTest
    @ValueSource(strings = {WRAP, WRAP + " " + UNWRAP})
    void the_other_bean_keeps_wrapped_events_readable(String properties) throws Exception {
        appendWrapped();

        assertReceivesOldAndNewEvents(runner(View.class, remedy(1))
                .withPropertyValues(ofMapper(properties))
                .withBean(
                        Upcaster.class,
                        () -> Upcaster.ofMap(
                                "order.placed", 1, order -> content(order).putIfAbsent("notes", List.of("old")))));
    }

    @Test
    void the_bean_for_a_new_application_reads_wrapped_events_with_an_upcaster() throws Exception {
        appendWrapped();

        assertReceivesOldAndNewEvents(runner(View.class, remedy(0))
                .withPropertyValues(ofMapper(WRAP))
                .withBean(
                        Upcaster.class,
                        () -> Upcaster.ofMap("order.placed", 1, order -> {
                            order.putAll(content(order));
                            order.remove("Placed");
                            order.putIfAbsent("notes", List.of("old"));
                        })));
    }

    private void appendWrapped() throws Exception {
        runner(earlierCodec())
                .withPropertyValues(ofMapper(WRAP))
                .run(context ->
                        append(context, Append.to("order", "1").event("order.placed", new Placed("tea", List.of()))));
    }

    private static void assertReceivesOldAndNewEvents(ApplicationContextRunner runner) {
        runner.run(context -> {
            deliver(context, "order.placed", new Placed("", List.of()));

            assertThat(context.getBean(View.class).seen)
                    .containsExactly(new Placed("tea", List.of("old")), new Placed("", List.of()));
        });
    }

    @SuppressWarnings("unchecked")
    private static Map<String, Object> content(Map<String, Object> wrapped) {
        return (Map<String, Object>) wrapped.get("Placed");
    }

    /** Returns a configuration with the codec that earlier releases made of the mapper. */
    private Class<?> earlierCodec() throws Exception {
        return compile("@Bean Codec codec(ObjectMapper mapper) { return Codec.jackson%d(mapper); }".formatted(version));
    }

    /** Returns a configuration with one of the beans that the refusal names. */
    private Class<?> remedy(int index) throws Exception {
        List<String> beans = new ArrayList<>();
        runner().withPropertyValues(ofMapper(WRAP)).run(context -> {
            String message = NestedExceptionUtils.getMostSpecificCause(context.getStartupFailure())
                    .getMessage();
            Pattern.compile("@Bean [^}]+}").matcher(message).results().forEach(bean -> beans.add(bean.group()));
        });
        return compile(beans.get(index));
    }

    private Class<?> compile(String bean) throws Exception {
        String name = "Jackson" + version + "Beans" + Integer.toHexString(bean.hashCode());
        Path source = Files.writeString(classes.resolve(name + ".java"), """
                package %s;
                import com.fasterxml.jackson.annotation.JsonInclude;
                import dev.fanout.Codec;
                import org.springframework.context.annotation.Bean;
                import %s.jackson.databind.*;
                class %s { %s }
                """.formatted(
                        getClass().getPackageName(), version == 2 ? "com.fasterxml" : "tools", name, bean));
        String classPath = System.getProperty("java.class.path");
        assertThat(ToolProvider.getSystemJavaCompiler()
                        .run(null, null, null, "-proc:none", "-cp", classPath, source.toString()))
                .isZero();
        try {
            return Class.forName(getClass().getPackageName() + "." + name);
        } catch (ClassNotFoundException first) {
            return MethodHandles.lookup().defineClass(Files.readAllBytes(classes.resolve(name + ".class")));
        }
    }

    private ApplicationContextRunner runner(Class<?>... beans) {
        return Applications.runner(dataSource, beans)
                .withConfiguration(AutoConfigurations.of(FanoutCodecAutoConfiguration.class))
                .withConfiguration(jackson.configuration())
                .withPropertyValues(ofMapper("default-property-inclusion=non_empty"));
    }

    private String[] ofMapper(String properties) {
        return Arrays.stream(properties.split(" ")).map(jackson::property).toArray(String[]::new);
    }
}
