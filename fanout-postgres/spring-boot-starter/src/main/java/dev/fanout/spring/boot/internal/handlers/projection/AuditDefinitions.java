// SPDX-License-Identifier: Apache-2.0
package dev.fanout.spring.boot.internal.handlers.projection;

import dev.fanout.Audit;
import dev.fanout.ChildSpec;
import dev.fanout.FanoutBuilder;
import dev.fanout.StartRefusedException;
import dev.fanout.spring.boot.FanoutProjection;
import dev.fanout.spring.boot.internal.FanoutProperties;
import dev.fanout.spring.boot.internal.PropertyMapping;
import dev.fanout.spring.boot.internal.RelaxedNames;
import dev.fanout.spring.boot.internal.SinkProperties;
import dev.fanout.spring.boot.internal.handlers.bean.DeclaredBean;
import java.sql.Connection;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeSet;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;

/** Declares the audits of projections, and those of the remaining {@link Audit} beans, with their properties. */
public final class AuditDefinitions {

    private final ConfigurableListableBeanFactory factory;
    private final Map<String, FanoutProperties.Audit> properties;
    private final boolean appendOnly;
    private final Set<String> names = new TreeSet<>();
    private final Set<String> usedBeans = new HashSet<>();
    private final List<BeanStore> stores = new ArrayList<>();

    public AuditDefinitions(ConfigurableListableBeanFactory factory) {
        FanoutProperties all = factory.getBean(FanoutProperties.class);
        this.factory = factory;
        this.properties = all.audits();
        this.appendOnly = all.appendOnly();
    }

    /** Returns a projection's child, with its audit if it has one. */
    public ChildSpec<Connection> child(ProjectionDefinition definition) {
        DeclaredBean bean = definition.bean();
        ChildSpec<Connection> child = definition.child();
        FanoutProjection annotation = Objects.requireNonNull(bean.annotation(FanoutProjection.class));
        String settings = bean.text("auditBean", annotation.auditBean());
        Audit audit = Audit.defaults();
        if (!settings.isEmpty()) {
            if (!factory.containsBean(settings) || !factory.isTypeMatch(settings, Audit.class)) {
                throw bean.refused(
                        "there is no Audit bean named '" + settings + "'", "correct the attribute auditBean");
            }
            audit = factory.getBean(settings, Audit.class);
            usedBeans.add(settings);
        }
        if (!isEnabled(child.name(), annotation.audit() || !settings.isEmpty())) {
            return child;
        }
        if (audit.store() == null) {
            BeanStore store = new BeanStore(definition);
            stores.add(store);
            audit = audit.store(store);
        }
        return child.audit(configured(child.name(), audit));
    }

    /** Declares the audits in shadow mode. Must follow all calls of {@link #child}. */
    public void declareShadows(FanoutBuilder<Connection> builder) {
        for (String name : factory.getBeanNamesForType(Audit.class, true, false)) {
            boolean used = usedBeans.contains(name)
                    || Arrays.stream(factory.getAliases(name)).anyMatch(usedBeans::contains);
            if (used || !isEnabled(name, true)) {
                continue;
            }
            Audit audit = factory.getBean(name, Audit.class);
            if (audit.source() == null || audit.store() == null) {
                throw StartRefusedException.of(
                        "no projection names the Audit bean '" + name + "', so it is an audit in shadow mode",
                        "give it a source and a store, or name it in @FanoutProjection(auditBean = ..)");
            }
            builder.audit(name, configured(name, audit));
        }
        // An append-only process often shares the properties without having the beans.
        properties.forEach((name, values) -> {
            if (values.enabled()
                    && !appendOnly
                    && names.stream().noneMatch(child -> RelaxedNames.matches(name, child))
                    && factory.getBeanProvider(SinkProperties.class).stream()
                            .noneMatch(sinks -> sinks.declares(name))) {
                throw StartRefusedException.of(
                        "fanout.audits." + name + " matches no @FanoutProjection and no Audit bean in shadow mode",
                        "use one of " + names + ", or remove the properties");
            }
        });
    }

    /** Creates the projections' beans, so call it once all singletons exist. */
    public void checkStores() {
        stores.forEach(BeanStore::store);
    }

    private boolean isEnabled(String name, boolean declared) {
        names.add(name);
        FanoutProperties.Audit values = RelaxedNames.find(properties, name);
        return values == null ? declared : values.enabled();
    }

    private Audit configured(String name, Audit audit) {
        FanoutProperties.Audit values = RelaxedNames.find(properties, name);
        return values == null ? audit : PropertyMapping.audit(name, values, audit);
    }
}
