// SPDX-License-Identifier: Apache-2.0
package dev.fanout.spring.boot.internal.handlers;

import static dev.fanout.spring.boot.internal.handlers.Applications.TIMEOUT;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.example.supertypes.LeaveEvents;
import com.example.supertypes.LeaveEvents.About;
import com.example.supertypes.LeaveEvents.Allowed;
import com.example.supertypes.LeaveEvents.Decision;
import com.example.supertypes.LeaveEvents.Extended;
import com.example.supertypes.LeaveEvents.Hired;
import com.example.supertypes.LeaveEvents.Leave;
import com.example.supertypes.LeaveEvents.Requested;
import com.example.supertypes.LeaveEvents.Unannotated;
import dev.fanout.spring.boot.FanoutHandler;
import dev.fanout.spring.boot.internal.handlers.Services.Service;
import dev.fanout.testkit.Drained;
import dev.fanout.testkit.FanoutTest;
import dev.fanout.testkit.TestDatabase;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;
import org.springframework.context.event.EventListener;

@FanoutTest
@Tag("long")
@ExtendWith(OutputCaptureExtension.class)
class SupertypeParameterTest {

    abstract static class Recorder {
        final Map<String, List<Class<?>>> received = new ConcurrentHashMap<>();

        void add(String method, Object event) {
            received.computeIfAbsent(method, _ -> new CopyOnWriteArrayList<>()).add(event.getClass());
        }
    }

    static class Listeners extends Recorder {
        @EventListener
        void on(Leave event) {
            add("interface", event);
        }

        @EventListener
        void on(Decision event) {
            add("abstract", event);
        }

        @EventListener
        void on(About<Long> event) {
            add("generic", event);
        }
    }

    static class Handlers extends Recorder {
        @FanoutHandler("interface")
        void on(Leave event) {
            add("interface", event);
        }

        @FanoutHandler("abstract")
        void on(Decision event) {
            add("abstract", event);
        }

        @FanoutHandler("generic")
        void on(About<Long> event) {
            add("generic", event);
        }
    }

    static class TakesAnnotatedClass extends Recorder {
        @FanoutHandler("annotated")
        void on(Allowed event) {
            add("annotated", event);
        }
    }

    @Test
    void a_handler_of_an_unannotated_supertype_receives_what_a_spring_listener_does(TestDatabase database) {
        try (Services services = new Services(database)) {
            Service app = services.start(
                    "app", List.of(LeaveEvents.class, Listeners.class, Handlers.class, TakesAnnotatedClass.class));
            app.publish(List.of(new Requested("1"), new Hired(7L), new Allowed(), new Extended()));
            Drained.await(app.fanout(), TIMEOUT);

            assertThat(app.context().getBean(Handlers.class).received)
                    .hasSize(3)
                    .isEqualTo(app.context().getBean(Listeners.class).received);
            assertThat(app.context().getBean(TakesAnnotatedClass.class).received.get("annotated"))
                    .containsExactlyInAnyOrder(Allowed.class, Extended.class);
        }
    }

    @Test
    void subtypes_that_cannot_arrive_are_reported(TestDatabase database, CapturedOutput output) {
        try (Services services = new Services(database)) {
            assertThatThrownBy(() -> services.start("app", List.of(Handlers.class)))
                    .hasStackTraceContaining("to its subtypes in the application's packages")
                    .hasStackTraceContaining("Events that cannot be stored as they are");

            services.start("app", List.of(LeaveEvents.class, Handlers.class)).publish(List.of(new Unannotated()));
            assertThat(output).contains("Unannotated was published, but is not stored");
        }
    }
}
