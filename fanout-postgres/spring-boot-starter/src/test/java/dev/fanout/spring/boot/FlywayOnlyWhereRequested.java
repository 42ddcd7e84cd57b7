// SPDX-License-Identifier: Apache-2.0
package dev.fanout.spring.boot;

import org.springframework.boot.autoconfigure.AutoConfigurationImportFilter;
import org.springframework.boot.autoconfigure.AutoConfigurationMetadata;
import org.springframework.context.EnvironmentAware;
import org.springframework.core.env.Environment;

/**
 * Keeps Boot 3.5 from running the Flyway on the tests' class path, except with {@code fanout.migration=flyway}.
 * {@code .ci/check-released-programs} also uses this class.
 */
public class FlywayOnlyWhereRequested implements AutoConfigurationImportFilter, EnvironmentAware {

    private boolean requested;

    @Override
    public void setEnvironment(Environment environment) {
        requested = "flyway".equals(environment.getProperty("fanout.migration"));
    }

    @Override
    public boolean[] match(String[] classes, AutoConfigurationMetadata metadata) {
        boolean[] matches = new boolean[classes.length];
        for (int i = 0; i < classes.length; i++) {
            matches[i] = requested
                    || !"org.springframework.boot.autoconfigure.flyway.FlywayAutoConfiguration".equals(classes[i]);
        }
        return matches;
    }
}
