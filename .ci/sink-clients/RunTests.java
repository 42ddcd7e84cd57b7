// SPDX-License-Identifier: Apache-2.0
import static org.junit.platform.engine.discovery.DiscoverySelectors.selectClass;
import static org.junit.platform.engine.discovery.DiscoverySelectors.selectMethod;

import java.io.PrintWriter;
import java.util.List;
import org.junit.platform.launcher.core.LauncherDiscoveryRequestBuilder;
import org.junit.platform.launcher.core.LauncherFactory;
import org.junit.platform.launcher.listeners.SummaryGeneratingListener;

/** Runs tests, and fails unless all pass. Arguments: the test servers' class path, then each Class or Class#method. */
public final class RunTests {

    public static void main(String[] args) {
        // The tests start Kafka and OpenSearch from this property. The servers must keep their own libraries.
        System.setProperty("java.class.path", args[0]);
        var request = LauncherDiscoveryRequestBuilder.request();
        for (String test : List.of(args).subList(1, args.length)) {
            request.selectors(test.contains("#") ? selectMethod(test) : selectClass(test));
        }
        var listener = new SummaryGeneratingListener();
        LauncherFactory.create().execute(request.build(), listener);
        var summary = listener.getSummary();
        summary.printFailuresTo(new PrintWriter(System.out), 10);
        long passed = summary.getTestsSucceededCount();
        System.out.println(passed + " of " + summary.getTestsFoundCount() + " tests passed");
        System.exit(
                passed > 0
                                && passed == summary.getTestsFoundCount()
                                && summary.getFailures().isEmpty()
                        ? 0
                        : 1);
    }
}
