// SPDX-License-Identifier: Apache-2.0
package dev.fanout.architecture;

import static org.assertj.core.api.Assertions.assertThat;

import com.tngtech.archunit.core.domain.JavaClass;
import com.tngtech.archunit.core.domain.JavaClasses;
import com.tngtech.archunit.core.importer.ClassFileImporter;
import com.tngtech.archunit.core.importer.ImportOption;
import com.zaxxer.hikari.HikariDataSource;
import dev.fanout.internal.bridge.PeriodicWork;
import dev.fanout.internal.store.DocumentOperations;
import dev.fanout.internal.store.EmptiedSchemas;
import dev.fanout.internal.store.NodeVersions;
import dev.fanout.internal.store.Platform;
import dev.fanout.internal.store.PoolUsage;
import dev.fanout.internal.store.Promotions;
import dev.fanout.internal.store.Store;
import dev.fanout.internal.store.TableSizes;
import dev.fanout.postgres.PostgresStore;
import dev.fanout.testkit.AppendRecorder;
import dev.fanout.testkit.FaultyStore;
import dev.fanout.testkit.memory.MemoryStore;
import dev.fanout.testkit.virtual.ReadingStore;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.Method;
import java.lang.reflect.Modifier;
import java.lang.reflect.Proxy;
import java.util.Arrays;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Checks that wrapping a store, or a part of it, cannot turn a feature off. */
@Tag("long")
class StoreWrappersTest {

    private static final JavaClasses CLASSES = new ClassFileImporter()
            .withImportOption(ImportOption.Predefined.DO_NOT_INCLUDE_TESTS)
            .withImportOption(location -> !location.contains("/contract/") && !location.contains("/memory/"))
            .importPackages("dev.fanout.spi", "dev.fanout.internal", "dev.fanout.testkit");

    private static final List<Class<?>> EXTENSIONS = CLASSES.stream()
            .filter(type -> type.getPackageName().equals("dev.fanout.spi.internal"))
            .filter(type -> type.isInterface()
                    && type.isTopLevelClass()
                    && !type.getMethods().isEmpty())
            .<Class<?>>map(JavaClass::reflect)
            .toList();

    @Test
    void the_postgres_store_has_every_extension_behind_any_wrapper() {
        assertThat(EXTENSIONS).hasSizeGreaterThanOrEqualTo(14);
        try (PostgresStore store = PostgresStore.of(new HikariDataSource())) {
            assertThat(withWrappers(store))
                    .allSatisfy(each -> assertThat(missingFrom(each)).isEmpty());
        }
    }

    @Test
    void the_memory_store_lacks_only_the_extensions_that_describe_a_sql_schema() {
        try (MemoryStore store = MemoryStore.create();
                AppendRecorder<Object> recorder = AppendRecorder.create()) {
            assertThat(Stream.concat(withWrappers(store), Stream.of(recorder)))
                    .allSatisfy(each -> assertThat(missingFrom(each))
                            .isSubsetOf(
                                    DocumentOperations.class,
                                    EmptiedSchemas.class,
                                    NodeVersions.class,
                                    PoolUsage.class,
                                    Promotions.class,
                                    TableSizes.class));
        }
    }

    @Test
    void no_class_finds_an_extension_by_instanceof() {
        assertThat(CLASSES.stream().flatMap(type -> type.getInstanceofChecks().stream()))
                .isNotEmpty()
                .noneMatch(check -> EXTENSIONS.stream().anyMatch(check.getRawType()::isEquivalentTo));
    }

    /** The compiler does not report a default method that a wrapper inherits instead of forwarding it. */
    @Test
    void every_wrapper_in_the_testkit_overrides_the_default_methods_of_the_spi() {
        Stream<String> inherited = CLASSES.stream()
                .filter(type -> type.getPackageName().startsWith("dev.fanout.testkit"))
                .filter(type -> type.getAllRawInterfaces().stream()
                        .anyMatch(each -> each.getName().startsWith("dev.fanout.spi")))
                .<Class<?>>map(JavaClass::reflect)
                .filter(type -> !Modifier.isAbstract(type.getModifiers()) && !Platform.class.isAssignableFrom(type))
                // Periodic work belongs to a child, and wraps no part of a store.
                .filter(type -> !PeriodicWork.class.isAssignableFrom(type))
                // The recorder runs no engine, so it supports only what an appending process calls.
                .filter(type -> type.getNestHost() != AppendRecorder.class
                        && !type.getSimpleName().equals("RecordingTimers"))
                .flatMap(type -> Arrays.stream(type.getMethods())
                        .filter(Method::isDefault)
                        .filter(method -> method.getDeclaringClass().getName().startsWith("dev.fanout.spi"))
                        .map(method -> type.getName() + "." + method.getName()));

        assertThat(inherited).isEmpty();
    }

    private static List<Class<?>> missingFrom(Store<?> store) {
        return EXTENSIONS.stream()
                .filter(type -> store.extension(type).isEmpty())
                .toList();
    }

    private static Stream<Store<?>> withWrappers(Store<?> store) {
        return Stream.of(
                store,
                FaultyStore.around(store),
                new ReadingStore<>(
                        store, (log, at, from, limit, bytes, delay) -> log.read(at, from, limit, bytes, delay)),
                withoutOverride(store, "appends"),
                withoutOverride(store, "tenants"));
    }

    /** An application's decorator that does not override {@code extension}, and wraps every part but one. */
    private static Store<?> withoutOverride(Store<?> store, String unwrapped) {
        return proxy(Store.class, (self, method, arguments) -> {
            Object part = method.invoke(store, arguments);
            return method.getName().equals(unwrapped) || !method.getReturnType().isInterface()
                    ? part
                    : proxy(method.getReturnType(), (wrapper, call, values) -> call.invoke(part, values));
        });
    }

    private static <I> I proxy(Class<I> type, InvocationHandler handler) {
        return type.cast(Proxy.newProxyInstance(
                type.getClassLoader(),
                new Class<?>[] {type},
                (self, method, arguments) -> method.getName().equals("extension")
                        ? InvocationHandler.invokeDefault(self, method, arguments)
                        : handler.invoke(self, method, arguments)));
    }
}
