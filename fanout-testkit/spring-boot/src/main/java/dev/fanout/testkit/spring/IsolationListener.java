// SPDX-License-Identifier: Apache-2.0
package dev.fanout.testkit.spring;

import dev.fanout.FanoutException;
import java.util.List;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.context.ApplicationContext;
import org.springframework.test.annotation.DirtiesContext.HierarchyMode;
import org.springframework.test.context.TestContext;
import org.springframework.test.context.TestContextAnnotationUtils;
import org.springframework.test.context.support.AbstractTestExecutionListener;
import org.springframework.test.context.support.DependencyInjectionTestExecutionListener;

/**
 * Keeps one test's events from affecting the next. It clears the recorder and the expected failures, restores search indexes, and discards a context with unfinished deliveries: the
 * engine retries a lone failing event for a long time, and a parked entity holds back its later events.
 */
final class IsolationListener extends AbstractTestExecutionListener {

    private static final Logger LOG = LoggerFactory.getLogger(IsolationListener.class);

    /** After a test, this runs once the test's transaction has ended (4000), and before {@code @DirtiesContext} (3000). */
    @Override
    public int getOrder() {
        return 3500;
    }

    @Override
    public void beforeTestClass(TestContext test) {
        restoreIndexes(test);
    }

    @Override
    public void beforeTestMethod(TestContext test) {
        restoreIndexes(test);
        if (test.hasApplicationContext()) {
            test.getApplicationContext()
                    .getBeansOfType(RecordingEventAppender.class, false, false)
                    .values()
                    .forEach(RecordingEventAppender::clear);
            test.getApplicationContext()
                    .getBeansOfType(FanoutTester.class, false, false)
                    .values()
                    .forEach(FanoutTester::clearExpectedFailures);
        }
    }

    @Override
    public void afterTestMethod(TestContext test) {
        if (!test.hasApplicationContext()) {
            return;
        }
        // A passing test may want only the database of @AutoConfigureFanout, so the start is not refused.
        Throwable failure = test.getTestException();
        if (failure != null
                && TestContextAnnotationUtils.hasAnnotation(test.getTestClass(), AutoConfigureFanout.class)
                && FanoutTester.isDisabled(test.getApplicationContext())) {
            LOG.warn("{}: {}", test.getTestMethod().getName(), FanoutTester.DISABLED);
            failure.addSuppressed(new IllegalStateException(FanoutTester.DISABLED));
        }
        List<String> remaining = unfinished(test.getApplicationContext());
        if (!remaining.isEmpty()) {
            LOG.warn(
                    "{} left unfinished deliveries, so the next test gets a new context and database: {}",
                    test.getTestMethod().getName(),
                    remaining);
            test.markApplicationContextDirty(HierarchyMode.EXHAUSTIVE);
            test.setAttribute(DependencyInjectionTestExecutionListener.REINJECT_DEPENDENCIES_ATTRIBUTE, true);
        }
    }

    private static void restoreIndexes(TestContext test) {
        if (test.hasApplicationContext()) {
            test.getApplicationContext()
                    .getBeansOfType(TestIndexes.class, false, false)
                    .values()
                    .forEach(TestIndexes::restore);
        }
    }

    private static List<String> unfinished(ApplicationContext context) {
        try {
            return context.getBeansOfType(UnfinishedDeliveries.class, false, false).values().stream()
                    .flatMap(deliveries -> deliveries.await(context).stream())
                    .toList();
        } catch (FanoutException unusable) {
            return List.of(unusable.toString());
        }
    }
}
