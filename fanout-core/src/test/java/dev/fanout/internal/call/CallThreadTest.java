// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.call;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.concurrent.TimeUnit.SECONDS;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.junit.jupiter.api.Named.named;

import java.io.ByteArrayOutputStream;
import java.io.PipedInputStream;
import java.io.PipedOutputStream;
import java.io.PipedReader;
import java.io.PipedWriter;
import java.io.PrintStream;
import java.io.PrintWriter;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.net.SocketTimeoutException;
import java.nio.ByteBuffer;
import java.nio.channels.ClosedByInterruptException;
import java.nio.channels.Pipe;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.ForkJoinTask;
import java.util.concurrent.Phaser;
import java.util.concurrent.Semaphore;
import java.util.concurrent.SubmissionPublisher;
import java.util.concurrent.SynchronousQueue;
import java.util.stream.Stream;
import org.junit.jupiter.api.Named;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.function.Executable;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** Which code counts as having noticed the interrupt. The JDK's use of the flag differs between Java versions. */
class CallThreadTest {

    static Stream<Named<Executable>> finishing() {
        return Stream.of(
                named("a socket read with a timeout", () -> {
                    try (ServerSocket silent = new ServerSocket(0, 1, InetAddress.getLoopbackAddress());
                            Socket socket = new Socket(silent.getInetAddress(), silent.getLocalPort())) {
                        socket.setSoTimeout(1);
                        assertThatThrownBy(socket.getInputStream()::read).isInstanceOf(SocketTimeoutException.class);
                    }
                }),
                named("the join of a fork/join task", () -> {
                    ForkJoinTask<?> task = ForkJoinTask.adapt(() -> {});
                    onceWaiting(task::quietlyComplete);
                    task.join();
                }),
                named("the join of a future", () -> {
                    CompletableFuture<Boolean> future = new CompletableFuture<>();
                    onceWaiting(() -> future.complete(true));
                    future.join();
                }),
                named("printing into a buffer", () -> {
                    PrintStream out = new PrintStream(new ByteArrayOutputStream(), true, UTF_8);
                    out.println("row");
                    assertThat(out.checkError()).isFalse();
                }),
                named("a phaser", () -> {
                    Phaser phaser = new Phaser(2);
                    onceWaiting(phaser::arrive);
                    phaser.arriveAndAwaitAdvance();
                }),
                named("a semaphore", () -> {
                    Semaphore semaphore = new Semaphore(0);
                    onceWaiting(semaphore::release);
                    semaphore.acquireUninterruptibly();
                }));
    }

    static Stream<Named<Executable>> givingUp() {
        return Stream.of(
                named("catches the interrupt", CallThreadTest::catchInterrupt),
                named(
                        "restores the flag inside a stream",
                        () -> Stream.of(1).forEach(n -> {
                            catchInterrupt();
                            Thread.currentThread().interrupt();
                        })),
                named("restores the flag by reflection", () -> {
                    catchInterrupt();
                    Thread.class.getMethod("interrupt").invoke(Thread.currentThread());
                }),
                named(
                        "reads the flag inside a stream",
                        () -> assertThat(Stream.of(1)
                                        .takeWhile(n -> !Thread.currentThread().isInterrupted()))
                                .isEmpty()),
                named(
                        "reads the flag through a method reference",
                        () -> assertThat(Stream.of(Thread.currentThread()).anyMatch(Thread::isInterrupted))
                                .isTrue()),
                named("drops an offered item", () -> {
                    try (var publisher = new SubmissionPublisher<Integer>(neverRun -> {}, 1)) {
                        assertThat(publisher.consume(item -> {})).isNotDone();
                        publisher.submit(1);
                        assertThat(publisher.offer(2, 30, SECONDS, null)).isNegative();
                    }
                }),
                named("prints bytes into a full pipe", () -> {
                    PipedInputStream pipe = new PipedInputStream(1);
                    new PrintStream(new PipedOutputStream(pipe), true, UTF_8).println("row");
                    assertThat(pipe.available()).isOne();
                }),
                named("prints text into a full pipe", () -> {
                    PipedReader pipe = new PipedReader(1);
                    new PrintWriter(new PipedWriter(pipe)).println("row");
                    assertThat(pipe.read()).isEqualTo('r');
                }),
                named("loses its channel", () -> {
                    Pipe pipe = Pipe.open();
                    try (Pipe.SourceChannel source = pipe.source()) {
                        assertThatThrownBy(() -> source.read(ByteBuffer.allocate(1)))
                                .isInstanceOf(ClosedByInterruptException.class);
                    } finally {
                        pipe.sink().close();
                    }
                }));
    }

    @ParameterizedTest
    @MethodSource("finishing")
    void what_the_jdk_does_with_the_flag_is_not_noticed(Executable call) throws Exception {
        assertThat(givesUp(call)).isFalse();
    }

    @ParameterizedTest
    @MethodSource("givingUp")
    void a_call_that_may_have_dropped_work_has_noticed(Executable call) throws Exception {
        assertThat(givesUp(call)).isTrue();
    }

    @Test
    void closing_an_executor_cancels_its_tasks_and_has_noticed() throws Exception {
        ExecutorService executor = Executors.newSingleThreadExecutor();
        CountDownLatch running = new CountDownLatch(1);
        executor.execute(() -> {
            running.countDown();
            catchInterrupt();
        });
        running.await();

        assertThat(givesUp(executor::close)).isTrue();
    }

    private static void catchInterrupt() {
        assertThatThrownBy(new SynchronousQueue<>()::take).isInstanceOf(InterruptedException.class);
    }

    /** Runs the action when the current thread has put its flag aside. */
    private static void onceWaiting(Runnable action) {
        Thread caller = Thread.currentThread();
        new Thread(() -> {
                    while (caller.isInterrupted()) {
                        Thread.onSpinWait();
                    }
                    action.run();
                })
                .start();
    }

    private static boolean givesUp(Executable call) throws Exception {
        CompletableFuture<Boolean> result = new CompletableFuture<>();
        Runnable interrupted = () -> {
            try {
                CallThread.interruptCall(Thread.currentThread());
                call.execute();
                result.complete(CallThread.endCall(true));
            } catch (Throwable failure) {
                result.completeExceptionally(failure);
            }
        };
        new CallThread(interrupted, "call").start();
        return result.get(30, SECONDS);
    }
}
