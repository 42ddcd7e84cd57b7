// SPDX-License-Identifier: Apache-2.0
package dev.fanout.spring.boot.autoconfigure;

import static org.assertj.core.api.Assertions.assertThat;

import dev.fanout.Codec;
import java.time.OffsetDateTime;
import org.junit.jupiter.api.Test;
import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.util.ClassUtils;

class FanoutCodecAutoConfigurationTest {

    private static final String BOOT3_JACKSON =
            "org.springframework.boot.autoconfigure.jackson.JacksonAutoConfiguration";
    private static final String BOOT4_JACKSON =
            "org.springframework.boot.jackson.autoconfigure.JacksonAutoConfiguration";

    private final ApplicationContextRunner runner =
            new ApplicationContextRunner().withConfiguration(AutoConfigurations.of(FanoutCodecAutoConfiguration.class));

    record Placed(int orderId) {}

    @Test
    void the_codec_uses_the_mapper_that_boot_configures() {
        String jackson = ClassUtils.isPresent(BOOT3_JACKSON, null) ? BOOT3_JACKSON : BOOT4_JACKSON;

        runner.withConfiguration(AutoConfigurations.of(ClassUtils.resolveClassName(jackson, null)))
                .withPropertyValues("spring.jackson.property-naming-strategy=SNAKE_CASE")
                .run(context -> assertThat(context.getBean(Codec.class).encode(new Placed(7)))
                        .isEqualTo("{\"order_id\":7}"));
    }

    @Test
    void the_default_codec_is_used_without_a_mapper_bean() {
        OffsetDateTime time = OffsetDateTime.parse("2020-03-01T10:15:30+02:00");

        runner.run(context -> {
            Codec codec = context.getBean(Codec.class);
            assertThat(codec.decode(codec.encode(time), OffsetDateTime.class)).isEqualTo(time);
        });
    }

    @Test
    void the_applications_codec_replaces_it() {
        Codec own = Codec.defaultCodec();

        runner.withBean(Codec.class, () -> own)
                .run(context -> assertThat(context).getBean(Codec.class).isSameAs(own));
    }

    @Test
    void there_is_no_codec_when_fanout_is_disabled() {
        runner.withPropertyValues("fanout.enabled=false")
                .run(context -> assertThat(context).doesNotHaveBean(Codec.class));
    }
}
