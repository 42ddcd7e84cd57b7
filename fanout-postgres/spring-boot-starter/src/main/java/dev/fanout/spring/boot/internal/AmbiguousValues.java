// SPDX-License-Identifier: Apache-2.0
package dev.fanout.spring.boot.internal;

import dev.fanout.FanoutException;
import dev.fanout.spring.boot.internal.monitoring.MetricsProperties;
import java.time.Duration;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.boot.context.properties.bind.BindContext;
import org.springframework.boot.context.properties.bind.Bindable;
import org.springframework.boot.context.properties.bind.Binder;
import org.springframework.boot.context.properties.bind.handler.IgnoreErrorsBindHandler;
import org.springframework.boot.context.properties.source.ConfigurationProperty;
import org.springframework.boot.context.properties.source.ConfigurationPropertyName;
import org.springframework.core.env.Environment;

/** Warns of values that are valid, but probably not what their author meant. */
public final class AmbiguousValues extends IgnoreErrorsBindHandler {

    private static final Logger LOG = LoggerFactory.getLogger(AmbiguousValues.class);

    private final Environment environment;

    private AmbiguousValues(Environment environment) {
        this.environment = environment;
    }

    /** Checks the properties. Binds them again, because a bound duration no longer has its text. */
    public static void check(FanoutProperties properties, Environment environment) {
        Binder binder = Binder.get(environment, new AmbiguousValues(environment));
        binder.bind("fanout", FanoutProperties.class);
        binder.bind("fanout.metrics", MetricsProperties.class);
        for (String key : properties.mdcKeys()) {
            if (key.matches("(?s).*[\\s;].*")) {
                LOG.warn(
                        "fanout.mdc-keys: '{}' is read as one key, with its spaces and semicolons. Separate keys with commas only",
                        FanoutException.oneLine(key));
            }
        }
    }

    /** Warns if a duration other than zero has no unit. */
    public static void checkUnit(String setting, String duration) {
        String text = duration.strip();
        if (text.matches("\\+?0*[1-9]\\d*")) {
            LOG.warn(
                    "{}: {} has no unit, so it means milliseconds. Write {}ms to keep that, or {}s for seconds",
                    FanoutException.oneLine(setting),
                    text,
                    text,
                    text);
        }
    }

    @Override
    public Object onSuccess(ConfigurationPropertyName name, Bindable<?> target, BindContext context, Object result) {
        ConfigurationProperty property = context.getConfigurationProperty();
        if ((result instanceof Duration || target.getType().resolveGeneric(0) == Duration.class)
                && property != null
                && property.getName().equals(name)) {
            String text = environment.resolvePlaceholders(property.getValue().toString());
            for (String duration : text.split(",", -1)) {
                checkUnit(name.toString(), duration);
            }
        }
        return result;
    }
}
