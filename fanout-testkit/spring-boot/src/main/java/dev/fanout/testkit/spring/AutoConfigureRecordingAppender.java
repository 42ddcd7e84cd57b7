// SPDX-License-Identifier: Apache-2.0
package dev.fanout.testkit.spring;

import dev.fanout.spring.boot.autoconfigure.FanoutDisabledAutoConfiguration;
import dev.fanout.testkit.spring.internal.RecordingAppenderAutoConfiguration;
import java.lang.annotation.Documented;
import java.lang.annotation.ElementType;
import java.lang.annotation.Inherited;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;
import org.springframework.boot.autoconfigure.ImportAutoConfiguration;

/**
 * Replaces fanout with a {@link RecordingEventAppender}, in a test slice or on a database such as H2. Sets {@code
 * fanout.enabled=false}, so no projection or consumer runs.
 *
 * <p>A {@code @SpringBootTest} that sets this property itself gets the recorder without the annotation.
 */
@Documented
@Inherited
@Target(ElementType.TYPE)
@Retention(RetentionPolicy.RUNTIME)
@ImportAutoConfiguration({RecordingAppenderAutoConfiguration.class, FanoutDisabledAutoConfiguration.class})
public @interface AutoConfigureRecordingAppender {}
