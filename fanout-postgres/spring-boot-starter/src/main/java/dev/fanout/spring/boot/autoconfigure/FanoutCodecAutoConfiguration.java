// SPDX-License-Identifier: Apache-2.0
package dev.fanout.spring.boot.autoconfigure;

import dev.fanout.Codec;
import dev.fanout.spring.boot.internal.ApplicationCodec;
import dev.fanout.spring.boot.internal.ConditionalOnSwitch;
import org.springframework.boot.autoconfigure.AutoConfiguration;
import org.springframework.boot.autoconfigure.condition.ConditionalOnMissingBean;
import org.springframework.context.ApplicationContext;
import org.springframework.context.annotation.Bean;

/**
 * Contributes a {@link Codec} that is {@linkplain Codec#basedOn(Object) based on} the
 * application's only or primary JSON mapper bean, or {@link
 * Codec#defaultCodec()} if there is none. A Jackson 3 mapper takes precedence over a Jackson 2 mapper, unless {@code
 * spring.http.converters.preferred-json-mapper} is {@code jackson2}.
 */
@AutoConfiguration(before = FanoutAutoConfiguration.class)
@ConditionalOnSwitch(name = "fanout.enabled", matchIfMissing = true)
public final class FanoutCodecAutoConfiguration {

    FanoutCodecAutoConfiguration() {}

    @Bean
    @ConditionalOnMissingBean
    Codec fanoutCodec(ApplicationContext context) {
        return ApplicationCodec.of(context);
    }
}
