// SPDX-License-Identifier: Apache-2.0
package dev.fanout.testkit.contract;

import static org.assertj.core.api.Assertions.assertThat;

import dev.fanout.internal.store.Notifications;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;

/** Records the notifications that it receives. */
final class RecordingListener implements Notifications.Listener {

    private final BlockingQueue<String> received = new LinkedBlockingQueue<>();

    @Override
    public void appended(int lane) {
        received.add("appended " + lane);
    }

    @Override
    public void published() {
        received.add("published");
    }

    @Override
    public void released() {
        received.add("released");
    }

    @Override
    public void asked() {
        received.add("asked");
    }

    @Override
    public void called(Notifications.Awaited awaited) {
        received.add("called " + awaited);
    }

    @Override
    public void answered(Notifications.Awaited awaited) {
        received.add("answered " + awaited);
    }

    @Override
    public void connected() {
        received.add("connected");
    }

    /** Waits for a notification and returns those received before it. */
    List<String> until(String wake) throws InterruptedException {
        List<String> before = new ArrayList<>();
        while (true) {
            String next = received.poll(30, TimeUnit.SECONDS);
            assertThat(next).as("waiting for '%s' after %s", wake, before).isNotNull();
            if (wake.equals(next)) {
                return before;
            }
            before.add(next);
        }
    }
}
