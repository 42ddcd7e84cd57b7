// SPDX-License-Identifier: Apache-2.0
package dev.fanout.spring.boot.autoconfigure;

import dev.fanout.Fanout;
import dev.fanout.StartRefusedException;
import dev.fanout.spring.boot.FanoutCustomizer;
import dev.fanout.spring.boot.internal.ConditionalOnSwitch;
import dev.fanout.spring.boot.internal.FanoutProperties;
import dev.fanout.spring.boot.internal.documents.DocumentRegistry;
import dev.fanout.spring.boot.internal.documents.DocumentStreamRegistrar;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.boot.autoconfigure.AutoConfiguration;
import org.springframework.boot.autoconfigure.condition.ConditionalOnBean;
import org.springframework.boot.autoconfigure.condition.ConditionalOnClass;
import org.springframework.boot.autoconfigure.condition.ConditionalOnMissingClass;
import org.springframework.boot.context.properties.EnableConfigurationProperties;
import org.springframework.boot.sql.init.dependency.DependsOnDatabaseInitialization;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.context.annotation.Import;

/**
 * Runs the application's {@code Documents} beans and {@code fanout.documents.*} properties, and provides a {@code DocumentStream}
 * bean for each definition.
 */
@AutoConfiguration(after = FanoutAutoConfiguration.class)
@ConditionalOnSwitch(name = "fanout.enabled", matchIfMissing = true)
@ConditionalOnBean(Fanout.class)
@EnableConfigurationProperties(FanoutProperties.class)
public final class FanoutDocumentsAutoConfiguration {

    private static final String DOCUMENTS = "dev.fanout.documents.Documents";

    FanoutDocumentsAutoConfiguration() {}

    @Bean
    @ConditionalOnMissingClass(DOCUMENTS)
    FanoutCustomizer fanoutDocumentsCheck(FanoutProperties properties) {
        if (!properties.documents().isEmpty()) {
            throw StartRefusedException.of(
                    "fanout.documents defines " + properties.documents().keySet() + ", but its module is missing",
                    "add the dependency dev.fanout:fanout-documents");
        }
        return builder -> {};
    }

    @Configuration(proxyBeanMethods = false)
    @ConditionalOnClass(name = DOCUMENTS)
    @Import(DocumentStreamRegistrar.class)
    static class Definitions {

        @Bean(DocumentRegistry.BEAN)
        @DependsOnDatabaseInitialization
        DocumentRegistry fanoutDocumentRegistry(ConfigurableListableBeanFactory beans, FanoutProperties properties) {
            return new DocumentRegistry(beans, properties);
        }
    }
}
