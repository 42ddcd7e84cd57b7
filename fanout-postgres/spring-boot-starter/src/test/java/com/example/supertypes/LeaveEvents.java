// SPDX-License-Identifier: Apache-2.0
package com.example.supertypes;

import dev.fanout.spring.boot.FanoutEvent;
import org.springframework.boot.autoconfigure.AutoConfigurationPackage;

/** An application's package with event hierarchies that are not sealed. */
@AutoConfigurationPackage
public class LeaveEvents {

    public interface Leave {}

    public interface About<T> {
        T id();
    }

    @FanoutEvent(type = "leave.requested", entity = "leave", id = "id")
    public record Requested(String id) implements Leave, About<String> {}

    @FanoutEvent(type = "person.hired", entity = "person", id = "id")
    public record Hired(Long id) implements About<Long> {}

    public abstract static class Decision implements Leave {
        public String id = "1";
    }

    @FanoutEvent(type = "leave.allowed", entity = "leave", id = "id")
    public static class Allowed extends Decision {}

    @FanoutEvent(type = "leave.extended", entity = "leave", id = "id")
    public static class Extended extends Allowed {}

    public record Unannotated() implements Leave {}
}
