// SPDX-License-Identifier: Apache-2.0
package dev.fanout.testkit.spring.internal;

import dev.fanout.Codec;
import dev.fanout.spring.boot.EventAppender;
import dev.fanout.spring.boot.autoconfigure.FanoutDisabledAutoConfiguration;
import dev.fanout.spring.boot.internal.ApplicationCodec;
import dev.fanout.spring.boot.internal.ConditionalOnSwitch;
import dev.fanout.testkit.spring.RecordingEventAppender;
import org.springframework.boot.autoconfigure.AutoConfiguration;
import org.springframework.boot.autoconfigure.condition.ConditionalOnMissingBean;
import org.springframework.context.ApplicationContext;
import org.springframework.context.annotation.Bean;

/** Provides the appender that services need while fanout is disabled. */
@AutoConfiguration(before = FanoutDisabledAutoConfiguration.class)
@ConditionalOnSwitch(name = "fanout.enabled", havingValue = "false")
public final class RecordingAppenderAutoConfiguration {

    RecordingAppenderAutoConfiguration() {}

    @Bean
    @ConditionalOnMissingBean(EventAppender.class)
    RecordingEventAppender fanoutRecordingEventAppender(ApplicationContext context) {
        return new RecordingEventAppender(
                context.getBeanProvider(Codec.class).getIfAvailable(() -> ApplicationCodec.of(context)));
    }
}
