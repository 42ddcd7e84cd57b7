// SPDX-License-Identifier: Apache-2.0
package dev.fanout.spring.boot.internal;

import org.springframework.boot.autoconfigure.condition.ConditionOutcome;
import org.springframework.boot.autoconfigure.condition.SpringBootCondition;
import org.springframework.boot.context.properties.bind.Bindable;
import org.springframework.boot.context.properties.bind.Binder;
import org.springframework.boot.context.properties.bind.handler.IgnoreErrorsBindHandler;
import org.springframework.context.annotation.ConditionContext;
import org.springframework.core.Ordered;
import org.springframework.core.annotation.Order;
import org.springframework.core.type.AnnotatedTypeMetadata;

/** Implements {@link ConditionalOnSwitch}, with the order of Boot's own property condition. */
@Order(Ordered.HIGHEST_PRECEDENCE + 40)
final class OnSwitchCondition extends SpringBootCondition {

    @Override
    public ConditionOutcome getMatchOutcome(ConditionContext context, AnnotatedTypeMetadata metadata) {
        var expected = metadata.getAnnotations().get(ConditionalOnSwitch.class);
        String[] names = expected.getStringArray("name");
        String value = expected.getString("havingValue");
        for (String name : names) {
            // The properties class refuses an invalid value, and only if the application uses the feature.
            var bound = Binder.get(context.getEnvironment())
                    .bind(name, Bindable.of(expected.getClass("type")), new IgnoreErrorsBindHandler());
            if (!(bound.isBound() ? bound.get().toString().equals(value) : expected.getBoolean("matchIfMissing"))) {
                return ConditionOutcome.noMatch(name + " is not " + value);
            }
        }
        return ConditionOutcome.match(String.join(", ", names) + " is " + value);
    }
}
