// SPDX-License-Identifier: Apache-2.0
package com.example.modulith;

import org.springframework.boot.autoconfigure.AutoConfigurationImportFilter;
import org.springframework.boot.autoconfigure.AutoConfigurationMetadata;
import org.springframework.context.EnvironmentAware;
import org.springframework.core.env.Environment;

/** Keeps Spring Modulith's auto-configuration out of the test applications that do not set {@code test.modulith}. */
public class OnlyWhereRequested implements AutoConfigurationImportFilter, EnvironmentAware {

    private boolean requested;
    private boolean registry;

    @Override
    public void setEnvironment(Environment environment) {
        requested = environment.containsProperty("test.modulith");
        registry = "registry".equals(environment.getProperty("test.modulith"));
    }

    @Override
    public boolean[] match(String[] classes, AutoConfigurationMetadata metadata) {
        boolean[] matches = new boolean[classes.length];
        for (int i = 0; i < classes.length; i++) {
            matches[i] = classes[i] == null
                    || !classes[i].startsWith("org.springframework.modulith.")
                    || (classes[i].contains(".jdbc.") ? registry : requested);
        }
        return matches;
    }
}
