// SPDX-License-Identifier: Apache-2.0
package dev.fanout.spring.boot.internal;

import dev.fanout.StartRefusedException;
import dev.fanout.spring.boot.FanoutDataSource;
import java.util.Arrays;
import java.util.List;
import javax.sql.DataSource;
import org.springframework.beans.factory.BeanFactoryUtils;
import org.springframework.beans.factory.ListableBeanFactory;
import org.springframework.beans.factory.NoUniqueBeanDefinitionException;

/** Selects fanout's data source: the bean with {@link FanoutDataSource}, or else the only or primary one. */
public final class DataSourceSelection {

    private DataSourceSelection() {}

    /**
     * Returns the data source.
     *
     * @param beans the application's beans
     * @return the data source
     * @throws StartRefusedException if several beans qualify
     */
    public static DataSource select(ListableBeanFactory beans) {
        List<String> marked = marked(beans);
        if (marked.size() > 1) {
            throw StartRefusedException.of(
                    "the beans " + marked + " have @FanoutDataSource, and an engine serves one database:",
                    "keep the annotation on one of them");
        }
        try {
            return marked.isEmpty()
                    ? beans.getBean(DataSource.class)
                    : beans.getBean(marked.getFirst(), DataSource.class);
        } catch (NoUniqueBeanDefinitionException several) {
            throw StartRefusedException.of(
                    "there are several DataSource beans " + several.getBeanNamesFound() + ":",
                    "mark the one that fanout uses with @FanoutDataSource or @Primary",
                    several);
        }
    }

    /**
     * Returns whether {@link #select} has a bean to choose.
     *
     * @param beans the application's beans
     * @return true if a bean is marked, primary or the only one
     */
    public static boolean isDetermined(ListableBeanFactory beans) {
        return !marked(beans).isEmpty()
                || beans.getBeanProvider(DataSource.class).getIfUnique() != null;
    }

    private static List<String> marked(ListableBeanFactory beans) {
        return Arrays.asList(BeanFactoryUtils.beanNamesForAnnotationIncludingAncestors(beans, FanoutDataSource.class));
    }
}
