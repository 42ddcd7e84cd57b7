// SPDX-License-Identifier: Apache-2.0
package dev.fanout.spring.boot.internal;

import dev.fanout.FanoutException;
import dev.fanout.StartRefusedException;
import dev.fanout.spring.boot.internal.monitoring.MetricsProperties;
import java.time.Duration;
import java.util.Arrays;
import java.util.Map;
import java.util.TreeMap;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.boot.context.properties.bind.BindContext;
import org.springframework.boot.context.properties.bind.Bindable;
import org.springframework.boot.context.properties.bind.Binder;
import org.springframework.boot.context.properties.bind.handler.IgnoreErrorsBindHandler;
import org.springframework.boot.context.properties.source.ConfigurationProperty;
import org.springframework.boot.context.properties.source.ConfigurationPropertyName;
import org.springframework.core.env.Environment;

/** Refuses durations without a unit, and warns of other values that are probably not what their author meant. */
public final class AmbiguousValues extends IgnoreErrorsBindHandler {

    private static final Logger LOG = LoggerFactory.getLogger(AmbiguousValues.class);

    private final Environment environment;
    /** The text of each duration, by property. Checked after the binding, because this handler ignores errors. */
    private final Map<String, String> durations = new TreeMap<>();

    private AmbiguousValues(Environment environment) {
        this.environment = environment;
    }

    /** Checks the properties. Binds them again, because a bound duration no longer has its text. */
    public static AmbiguousValues check(FanoutProperties properties, Environment environment) {
        AmbiguousValues values = new AmbiguousValues(environment);
        Binder binder = Binder.get(environment, values);
        binder.bind("fanout", FanoutProperties.class);
        binder.bind("fanout.metrics", MetricsProperties.class);
        values.durations.forEach(
                (name, text) -> Arrays.stream(text.split(",", -1)).forEach(step -> checkUnit(name, step)));
        for (String key : properties.mdcKeys()) {
            if (key.matches("(?s).*[\\s;].*")) {
                LOG.warn(
                        "fanout.mdc-keys: '{}' is read as one key, with its spaces and semicolons. Separate keys with commas only",
                        FanoutException.oneLine(key));
            }
        }
        return values;
    }

    /** Refuses a duration other than zero that has no unit. Spring would read it as milliseconds. */
    public static void checkUnit(String setting, String duration) {
        String text = duration.strip();
        if (text.matches("\\+?0*[1-9]\\d*")) {
            throw StartRefusedException.of(
                    FanoutException.oneLine(setting) + ": " + text + " has no unit",
                    "write " + text + "s for seconds, or " + text + "ms for milliseconds");
        }
    }

    @Override
    public Object onSuccess(ConfigurationPropertyName name, Bindable<?> target, BindContext context, Object result) {
        ConfigurationProperty property = context.getConfigurationProperty();
        if ((result instanceof Duration || target.getType().resolveGeneric(0) == Duration.class)
                && property != null
                && property.getName().equals(name)) {
            durations.put(
                    name.toString(),
                    environment.resolvePlaceholders(property.getValue().toString()));
        }
        return result;
    }
}
