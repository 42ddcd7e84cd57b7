// SPDX-License-Identifier: Apache-2.0
package dev.fanout.spring.boot.internal.handlers;

import static org.assertj.core.api.Assertions.assertThat;

import dev.fanout.Event;
import dev.fanout.Outcome;
import dev.fanout.Projection;
import dev.fanout.TransactionalProjection;
import dev.fanout.internal.handler.BatchMethod;
import java.lang.invoke.MethodHandles;
import java.lang.reflect.Proxy;
import java.sql.Connection;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.aop.framework.ProxyFactory;
import org.springframework.asm.ClassWriter;
import org.springframework.asm.MethodVisitor;
import org.springframework.asm.Opcodes;
import org.springframework.asm.Type;

/** Proxies and compilers add batch methods that the application did not write. */
class BatchMethodTest {

    static class Single implements Projection {
        @Override
        public Outcome apply(Event event) {
            return Outcome.applied();
        }
    }

    static class Bulk extends Single {
        @Override
        public List<Outcome> apply(List<Event> batch) {
            return List.of();
        }
    }

    /** javac gives this class a bridge method, because its superclass is not public. */
    public static class InheritedBulk extends Bulk {}

    static class BulkInTransaction implements TransactionalProjection<Connection> {
        @Override
        public Outcome apply(Event event, Connection tx) {
            return Outcome.applied();
        }

        @Override
        public List<Outcome> apply(List<Event> batch, Connection tx) {
            return List.of();
        }
    }

    @Test
    void anOverrideCountsAlsoBehindABridgeMethod() throws Exception {
        assertThat(BatchMethod.takesBatches(new Single(), false)).isFalse();
        assertThat(BatchMethod.takesBatches(new InheritedBulk(), false)).isTrue();
        assertThat(BatchMethod.takesBatches(new BulkInTransaction(), true)).isTrue();
    }

    @ParameterizedTest(name = "class-based: {0}")
    @ValueSource(booleans = {false, true})
    void aSpringProxyTakesWhatItsTargetTakes(boolean classBased) throws Exception {
        for (Projection target : List.of(new Single(), new Bulk())) {
            ProxyFactory factory = new ProxyFactory(target);
            factory.setProxyTargetClass(classBased);

            assertThat(BatchMethod.takesBatches(factory.getProxy(), false)).isEqualTo(target instanceof Bulk);
        }
    }

    @Test
    void anyOtherProxyKeepsGettingBatches() throws Exception {
        Object proxy = Proxy.newProxyInstance(
                getClass().getClassLoader(), new Class<?>[] {Projection.class}, (self, method, arguments) -> null);

        assertThat(BatchMethod.takesBatches(proxy, false)).isTrue();
    }

    @Test
    void aBridgeToTheDefaultMethodIsNoOverride() throws Exception {
        String parent = Type.getInternalName(Single.class);
        String descriptor = "(Ljava/util/List;)Ljava/util/List;";
        ClassWriter bridged = new ClassWriter(ClassWriter.COMPUTE_MAXS);
        bridged.visit(Opcodes.V17, Opcodes.ACC_PUBLIC, parent + "Bridged", null, parent, null);
        MethodVisitor bridge =
                bridged.visitMethod(Opcodes.ACC_PUBLIC | Opcodes.ACC_BRIDGE, "apply", descriptor, null, null);
        bridge.visitVarInsn(Opcodes.ALOAD, 0);
        bridge.visitVarInsn(Opcodes.ALOAD, 1);
        bridge.visitMethodInsn(Opcodes.INVOKESPECIAL, parent, "apply", descriptor, false);
        bridge.visitInsn(Opcodes.ARETURN);
        bridge.visitMaxs(0, 0);

        assertThat(BatchMethod.isOverridden(MethodHandles.lookup().defineClass(bridged.toByteArray()), false))
                .isFalse();
    }
}
