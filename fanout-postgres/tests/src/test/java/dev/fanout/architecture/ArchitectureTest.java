// SPDX-License-Identifier: Apache-2.0
package dev.fanout.architecture;

import static com.tngtech.archunit.base.DescribedPredicate.not;
import static com.tngtech.archunit.core.domain.JavaClass.Predicates.belongToAnyOf;
import static com.tngtech.archunit.core.domain.JavaClass.Predicates.resideInAPackage;
import static com.tngtech.archunit.core.domain.JavaClass.Predicates.resideInAnyPackage;
import static com.tngtech.archunit.core.domain.JavaClass.Predicates.resideOutsideOfPackages;
import static com.tngtech.archunit.core.domain.properties.HasName.Predicates.nameMatching;
import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.classes;
import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.noClasses;
import static com.tngtech.archunit.library.dependencies.SlicesRuleDefinition.slices;

import com.tngtech.archunit.base.DescribedPredicate;
import com.tngtech.archunit.core.domain.AccessTarget.CodeUnitCallTarget;
import com.tngtech.archunit.core.domain.JavaCall;
import com.tngtech.archunit.core.domain.JavaClass;
import com.tngtech.archunit.core.importer.ImportOption;
import com.tngtech.archunit.junit.AnalyzeClasses;
import com.tngtech.archunit.junit.ArchTest;
import com.tngtech.archunit.lang.ArchRule;
import com.tngtech.archunit.lang.CompositeArchRule;
import com.tngtech.archunit.library.dependencies.SliceAssignment;
import com.tngtech.archunit.library.dependencies.SliceIdentifier;
import dev.fanout.Codec;
import dev.fanout.CodecException;
import dev.fanout.Fanout;
import dev.fanout.FanoutBuilder;
import dev.fanout.Store;
import dev.fanout.internal.audit.AuditedTable;
import dev.fanout.internal.audit.ContentDiff;
import dev.fanout.internal.audit.TypedAuditSource;
import dev.fanout.internal.bridge.Diagnostics;
import dev.fanout.internal.call.CallThread;
import dev.fanout.internal.call.FanoutThread;
import dev.fanout.internal.error.CauseChain;
import dev.fanout.internal.error.NotImplementedException;
import dev.fanout.internal.error.SqlErrors;
import dev.fanout.internal.error.SqlState;
import dev.fanout.internal.json.Codecs;
import dev.fanout.internal.store.DocumentFailure;
import dev.fanout.internal.store.DocumentOperations;
import dev.fanout.internal.store.DocumentWatch;
import dev.fanout.internal.store.Storage;
import dev.fanout.internal.text.JsonText;
import dev.fanout.internal.text.Units;
import dev.fanout.postgres.Doctor;
import dev.fanout.postgres.PostgresStore;
import dev.fanout.postgres.internal.platform.SystemPlatform;
import java.time.Clock;
import java.util.Arrays;
import java.util.Calendar;
import java.util.Collections;
import java.util.Date;
import java.util.List;
import java.util.Random;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executors;
import java.util.concurrent.ForkJoinPool;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.Stream;

/** What the layout of the house promises (docs/maintainers/architecture.md), over the main classes of all modules. */
@AnalyzeClasses(packages = "dev.fanout", importOptions = ImportOption.DoNotIncludeTests.class)
class ArchitectureTest {

    private static final String[] CORE = {"dev.fanout", "dev.fanout.internal.."};

    /** The internal packages that other modules may use. */
    private static final String[] SHARED = {
        "dev.fanout.internal.text",
        "dev.fanout.internal.error",
        "dev.fanout.internal.store",
        "dev.fanout.internal.problem",
        "dev.fanout.internal.call",
        "dev.fanout.internal.handler",
        "dev.fanout.internal.ownership",
        "dev.fanout.internal.bridge",
        "dev.fanout.internal.plan",
        "dev.fanout.internal.schedule",
    };

    private static final String DOCUMENT_CLASS = "dev\\.fanout\\..*[Dd]ocument.*";
    private static final Set<String> CLOCKS = Set.of("nanoTime", "currentTimeMillis", "now");
    private static final List<String> TIMES = List.of("java.lang.System", "java.time.");

    /** Its static factories are the only other way from the API into the engine. */
    private static final DescribedPredicate<JavaClass> CODEC = belongToAnyOf(Codec.class);

    /** It needs the package-private parts of a filter, and the engine reaches it through the bridge. */
    private static final DescribedPredicate<JavaClass> FILTER_INDEX =
            nameMatching("dev\\.fanout\\.FilterIndex.*").forSubtype();

    /** Helpers that the API shares with the other modules, such as the one table of SQLStates. */
    private static final DescribedPredicate<JavaClass> HELPERS =
            belongToAnyOf(SqlState.class, Units.class, CauseChain.class, JsonText.class, NotImplementedException.class);

    /** The store's audits of SQL tables implement and use these. */
    private static final DescribedPredicate<JavaClass> TABLE_AUDITS =
            belongToAnyOf(AuditedTable.class, TypedAuditSource.class, ContentDiff.class);

    @ArchTest
    static final ArchRule the_shared_helpers_know_no_other_class = noClasses()
            .that(HELPERS.and(not(belongToAnyOf(JsonText.class))))
            .should()
            .dependOnClassesThat(resideInAPackage("dev.fanout..")
                    .and(not(HELPERS))
                    .and(not(JavaClass.Predicates.equivalentTo(SqlState[].class))));

    @ArchTest
    static final ArchRule the_json_parser_needs_neither_the_engine_nor_databind = noClasses()
            .that(belongToAnyOf(JsonText.class))
            .should()
            .dependOnClassesThat(resideInAnyPackage("dev.fanout..", "tools.jackson.databind..")
                    .and(not(belongToAnyOf(JsonText.class, CodecException.class))));

    @ArchTest
    static final ArchRule codec_reaches_the_json_package_only = noClasses()
            .that(CODEC)
            .should()
            .dependOnClassesThat(resideInAPackage("dev.fanout.internal..").and(not(belongToAnyOf(Codecs.class))));

    @ArchTest
    static final ArchRule core_knows_no_database = noClasses()
            .that()
            .resideInAnyPackage(CORE)
            .should()
            .dependOnClassesThat()
            .resideInAnyPackage("java.sql..", "javax.sql..", "org.postgresql..", "com.zaxxer..", "org.flywaydb..");

    @ArchTest
    static final ArchRule core_knows_no_store = noClasses()
            .that()
            .resideInAnyPackage(CORE)
            .should()
            .dependOnClassesThat(resideInAPackage("dev.fanout..").and(resideOutsideOfPackages(CORE)));

    /** {@code Inspector} and {@code Rebuilds} have released methods for documents, which the admin package passes to the store. */
    @ArchTest
    static final ArchRule the_engine_names_no_document_class = noClasses()
            .that(resideInAnyPackage("dev.fanout.internal..")
                    .and(not(resideInAPackage("dev.fanout.internal.admin")))
                    .and(not(belongToAnyOf(
                            DocumentOperations.class,
                            DocumentWatch.class,
                            DocumentFailure.class,
                            Diagnostics.class,
                            Storage.class))))
            .should()
            .haveNameMatching(DOCUMENT_CLASS)
            .orShould()
            .dependOnClassesThat()
            .haveNameMatching(DOCUMENT_CLASS);

    @ArchTest
    static final ArchRule spring_is_optional = noClasses()
            .that()
            .resideOutsideOfPackage("dev.fanout.spring")
            .should()
            .dependOnClassesThat()
            .resideInAnyPackage("org.springframework..", "dev.fanout.spring");

    @ArchTest
    static final ArchRule core_reads_no_clock = noClasses()
            .that()
            .resideInAnyPackage(CORE)
            .should()
            .callMethodWhere(callTo(
                    "a clock",
                    (owner, method) -> CLOCKS.contains(method) && TIMES.stream().anyMatch(owner::startsWith)))
            .orShould()
            .dependOnClassesThat(belongToAnyOf(Clock.class, Calendar.class))
            .orShould()
            .callConstructor(Date.class);

    @ArchTest
    static final ArchRule core_starts_no_thread_and_makes_nobody_wait = noClasses()
            .that()
            .resideInAnyPackage(CORE)
            .and(not(belongToAnyOf(CallThread.class, FanoutThread.class)))
            .should()
            .dependOnClassesThat(
                    belongToAnyOf(Executors.class, ForkJoinPool.class, LockSupport.class, java.util.Timer.class)
                            .or(nameMatching("java\\.util\\.concurrent\\..*(Executor|ExecutorService)")))
            .orShould()
            .callConstructorWhere(callTo(
                    "a new thread",
                    (owner, method) -> owner.equals("java.lang.Thread")
                            || owner.equals(CallThread.class.getName())
                            || owner.equals(FanoutThread.class.getName())))
            .orShould()
            .callMethod(FanoutThread.class, "withoutThreadLocals", Runnable.class, String.class)
            .orShould()
            .callMethodWhere(callTo(
                    "a thread of its own",
                    (owner, method) -> owner.equals("java.lang.Thread")
                            && Set.of("sleep", "start", "startVirtualThread", "ofVirtual", "ofPlatform")
                                    .contains(method)))
            .orShould()
            .callMethodWhere(callTo(
                    "the common pool",
                    (owner, method) -> owner.equals(CompletableFuture.class.getName())
                            && (method.endsWith("Async")
                                    || method.endsWith("OnTimeout")
                                    || method.equals("orTimeout")
                                    || method.equals("delayedExecutor"))));

    @ArchTest
    static final ArchRule core_has_no_randomness = noClasses()
            .that()
            .resideInAnyPackage(CORE)
            .should()
            .dependOnClassesThat(belongToAnyOf(Random.class, ThreadLocalRandom.class)
                    .or(nameMatching("java\\.security\\.SecureRandom|java\\.util\\.random\\..*")))
            .orShould()
            .callMethodWhere(callTo(
                    "randomness",
                    (owner, method) -> (owner.equals(UUID.class.getName()) && method.equals("randomUUID"))
                            || (owner.equals("java.lang.Math") && method.equals("random"))
                            || (owner.equals(Collections.class.getName()) && method.equals("shuffle"))));

    @ArchTest
    static final ArchRule the_engine_is_reached_through_the_api_and_the_shared_packages_only = noClasses()
            .that(not(resideInAnyPackage("dev.fanout.internal.."))
                    .and(not(isFanout()))
                    .and(not(CODEC)))
            .should()
            .dependOnClassesThat(resideInAPackage("dev.fanout.internal..")
                    .and(resideOutsideOfPackages(SHARED))
                    .and(not(TABLE_AUDITS)));

    @ArchTest
    static final ArchRule the_insides_of_the_store_are_its_own = noClasses()
            .that()
            .resideOutsideOfPackage("dev.fanout.postgres..")
            .should()
            // The memory store runs on the same threads.
            .dependOnClassesThat(
                    resideInAPackage("dev.fanout.postgres.internal..").and(not(belongToAnyOf(SystemPlatform.class))));

    @ArchTest
    static final ArchRule the_insides_of_the_testkit_are_its_own = noClasses()
            .that()
            .resideOutsideOfPackage("dev.fanout.testkit..")
            .should()
            .dependOnClassesThat()
            .resideInAPackage("dev.fanout.testkit.internal..");

    @ArchTest
    static final ArchRule the_nouns_of_the_api_see_nothing_but_each_other = noClasses()
            .that(resideInAPackage("dev.fanout")
                    .and(not(isFanout()))
                    .and(not(CODEC))
                    .and(not(belongToAnyOf(Store.class)))
                    .and(not(FILTER_INDEX)))
            .should()
            .dependOnClassesThat(resideInAPackage("dev.fanout..")
                    .and(not(resideInAPackage("dev.fanout")))
                    .and(not(HELPERS))
                    .and(not(belongToAnyOf(SqlErrors.class))));

    @ArchTest
    static final ArchRule the_engine_does_not_know_who_puts_it_together = noClasses()
            .that()
            .resideInAPackage("dev.fanout.internal..")
            .and()
            // Schedules use the engine as an application would.
            .resideOutsideOfPackages("dev.fanout.internal.bridge", "dev.fanout.internal.schedule")
            .should()
            .dependOnClassesThat(isFanout());

    @ArchTest
    static final ArchRule engine_packages_use_earlier_packages_only = ordered(
            "dev.fanout.internal",
            "text",
            "error",
            "store",
            "problem",
            "call",
            "handler",
            "ownership",
            "bridge",
            "plan",
            "json",
            "runtime",
            "failure",
            "upcast",
            "log",
            "append",
            "topology",
            "ratelimit",
            "cluster",
            "lag",
            "await",
            "relay",
            "timer",
            "schedule",
            "retention",
            "delivery",
            "dispatch",
            "cursor",
            "queue",
            "consumer",
            "storecheck",
            "rebuild",
            "audit",
            "subscription",
            "engine",
            "admin");

    @ArchTest
    static final ArchRule documents_packages_use_earlier_packages_only = ordered(
            "dev.fanout.documents.internal",
            "sql",
            "definition",
            "capture",
            "derive",
            "analysis",
            "runtime",
            "children",
            "load",
            "monitor",
            "sweep",
            "refresh",
            "resolve",
            "await",
            "audit");

    @ArchTest
    static final ArchRule store_packages_use_earlier_packages_only = ordered(
            "dev.fanout.postgres.internal",
            "platform",
            "jdbc",
            "topology",
            "schema",
            "append",
            "log",
            "cursor",
            "queue",
            "rebuild",
            "erasure",
            "audit",
            "ratelimit",
            "cluster",
            "notify",
            "doctor");

    @ArchTest
    static final ArchRule packages_form_no_cycle =
            slices().assignedFrom(new Packages()).should().beFreeOfCycles().ignoreDependency(Codec.class, Codecs.class);

    @ArchTest
    static final ArchRule the_classes_of_a_consumer_form_no_cycle =
            slices().assignedFrom(new ConsumerClasses()).should().beFreeOfCycles();

    @ArchTest
    static final ArchRule the_store_is_put_together_in_one_place = noClasses()
            .that(resideInAPackage("dev.fanout.postgres").and(not(belongToAnyOf(PostgresStore.class, Doctor.class))))
            .should()
            .dependOnClassesThat()
            .resideInAPackage("dev.fanout.postgres.internal..");

    @ArchTest
    static final ArchRule the_insides_of_the_store_do_not_know_who_puts_it_together = noClasses()
            .that()
            .resideInAPackage("dev.fanout.postgres.internal..")
            .should()
            // The checks may use Doctor's nested value types.
            .dependOnClassesThat(
                    belongToAnyOf(PostgresStore.class).or(JavaClass.Predicates.equivalentTo(Doctor.class)));

    @ArchTest
    static final ArchRule the_packages_of_the_testkit_do_not_know_its_front = noClasses()
            .that()
            .resideInAPackage("dev.fanout.testkit.*..")
            .should()
            .dependOnClassesThat()
            .resideInAPackage("dev.fanout.testkit");

    @ArchTest
    static final ArchRule an_exception_that_others_can_see_is_one_of_ours = classes()
            .that()
            .arePublic()
            .and()
            .areAssignableTo(RuntimeException.class)
            .and()
            .resideInAnyPackage("dev.fanout", "dev.fanout.internal.store", "dev.fanout.postgres..")
            .should()
            .beAssignableTo("dev.fanout.FanoutException");

    private static DescribedPredicate<JavaClass> isFanout() {
        return belongToAnyOf(Fanout.class, FanoutBuilder.class).as("where API and engine meet");
    }

    /** All packages, less the classes that put their insides together: the rules above see to it that no insides know those. */
    private static final class Packages implements SliceAssignment {

        private static final DescribedPredicate<JavaClass> FRONT =
                belongToAnyOf(Fanout.class, FanoutBuilder.class, Store.class, PostgresStore.class, Doctor.class);

        @Override
        public SliceIdentifier getIdentifierOf(JavaClass one) {
            return FRONT.test(one) || FILTER_INDEX.test(one) || HELPERS.test(one)
                    ? SliceIdentifier.ignore()
                    : SliceIdentifier.of(one.getPackageName().replace(".rollup.internal", ".rollup"));
        }

        @Override
        public String getDescription() {
            return "packages";
        }
    }

    /** A nested class belongs to the slice of its file. */
    private static final class ConsumerClasses implements SliceAssignment {

        @Override
        public SliceIdentifier getIdentifierOf(JavaClass one) {
            return one.getPackageName().equals("dev.fanout.internal.consumer")
                    ? SliceIdentifier.of(one.getName().replaceFirst("\\$.*", ""))
                    : SliceIdentifier.ignore();
        }

        @Override
        public String getDescription() {
            return "the classes of a consumer";
        }
    }

    private static DescribedPredicate<JavaCall<?>> callTo(String what, Call call) {
        return DescribedPredicate.describe("reaches " + what, one -> {
            CodeUnitCallTarget target = one.getTarget();
            return call.is(target.getOwner().getName(), target.getName());
        });
    }

    /** Tells calls apart. */
    private interface Call {
        boolean is(String owner, String method);
    }

    /** Every class below the root lies in a listed package, and uses no package that is listed after its own. */
    private static ArchRule ordered(String root, String... names) {
        String[] packages = Stream.of(names).map(name -> root + "." + name).toArray(String[]::new);
        CompositeArchRule rule = CompositeArchRule.of(
                classes().that().resideInAPackage(root + "..").should().resideInAnyPackage(packages));
        for (int i = 1; i < packages.length; i++) {
            rule = rule.and(noClasses()
                    .that()
                    .resideInAPackage(packages[i - 1])
                    .should()
                    .dependOnClassesThat()
                    .resideInAnyPackage(Arrays.copyOfRange(packages, i, packages.length)));
        }
        return rule;
    }
}
