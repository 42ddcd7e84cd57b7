// SPDX-License-Identifier: Apache-2.0
package dev.fanout.architecture;

import com.sun.source.tree.AnnotationTree;
import com.sun.source.tree.ClassTree;
import com.sun.source.tree.CompilationUnitTree;
import com.sun.source.tree.IdentifierTree;
import com.sun.source.tree.ImportTree;
import com.sun.source.tree.MemberSelectTree;
import com.sun.source.tree.MethodTree;
import com.sun.source.tree.ModifiersTree;
import com.sun.source.tree.Tree;
import com.sun.source.tree.VariableTree;
import com.sun.source.util.JavacTask;
import com.sun.source.util.TreeScanner;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.regex.Pattern;
import javax.lang.model.element.Modifier;
import javax.tools.JavaCompiler;
import javax.tools.StandardJavaFileManager;
import javax.tools.ToolProvider;

/**
 * The types that an application can name, and the internal types in their signatures. Parses the sources, because no
 * module has all published modules on its class path.
 */
final class PublicApi {

    private static final Pattern INTERNAL = Pattern.compile("dev\\.fanout\\.([a-z0-9]+\\.)*internal(\\..*)?");

    /** The public types outside the internal packages, with their public and protected nested types. */
    final SortedSet<String> types = new TreeSet<>();

    /** Entries of the form {@code Type#member -> InternalType}. A supertype or a bound has no member. */
    final SortedSet<String> leaks = new TreeSet<>();

    private final Map<String, String> imports = new HashMap<>();

    PublicApi(List<Path> sources) throws IOException {
        JavaCompiler compiler = ToolProvider.getSystemJavaCompiler();
        try (StandardJavaFileManager files = compiler.getStandardFileManager(null, null, StandardCharsets.UTF_8)) {
            JavacTask task = (JavacTask) compiler.getTask(
                    null, files, null, List.of("-proc:none"), null, files.getJavaFileObjectsFromPaths(sources));
            task.parse().forEach(this::read);
        }
    }

    private void read(CompilationUnitTree unit) {
        String name = String.valueOf(unit.getPackageName());
        if (INTERNAL.matcher(name).matches()) {
            return;
        }
        imports.clear();
        for (ImportTree one : unit.getImports()) {
            String imported = one.getQualifiedIdentifier().toString();
            imports.put(imported.substring(imported.lastIndexOf('.') + 1), imported);
        }
        for (Tree declared : unit.getTypeDecls()) {
            if (declared instanceof ClassTree type && isVisible(type.getModifiers(), false)) {
                read(name, type);
            }
        }
    }

    private void read(String owner, ClassTree type) {
        String name = owner + "." + type.getSimpleName();
        types.add(name);
        List<Tree> header = new ArrayList<>(type.getTypeParameters());
        header.add(type.getExtendsClause());
        header.addAll(type.getImplementsClause());
        findLeaks(name, header);
        boolean isInterface = type.getKind() == Tree.Kind.INTERFACE || type.getKind() == Tree.Kind.ANNOTATION_TYPE;
        for (Tree member : type.getMembers()) {
            if (member instanceof ClassTree nested && isVisible(nested.getModifiers(), isInterface)) {
                read(name, nested);
            } else if (member instanceof MethodTree method && isVisible(method.getModifiers(), isInterface)) {
                List<Tree> signature = new ArrayList<>(method.getTypeParameters());
                signature.add(method.getReturnType());
                signature.addAll(method.getParameters());
                signature.addAll(method.getThrows());
                findLeaks(name + "#" + method.getName(), signature);
            } else if (member instanceof VariableTree field
                    && (isVisible(field.getModifiers(), isInterface) || isComponent(type, field))) {
                findLeaks(name + "#" + field.getName(), List.of(field.getType()));
            }
        }
    }

    private static boolean isVisible(ModifiersTree modifiers, boolean inInterface) {
        return inInterface
                ? !modifiers.getFlags().contains(Modifier.PRIVATE)
                : modifiers.getFlags().contains(Modifier.PUBLIC)
                        || modifiers.getFlags().contains(Modifier.PROTECTED);
    }

    private static boolean isComponent(ClassTree type, VariableTree field) {
        return type.getKind() == Tree.Kind.RECORD
                && !field.getModifiers().getFlags().contains(Modifier.STATIC);
    }

    private void findLeaks(String place, List<Tree> signature) {
        new TreeScanner<Void, Void>() {
            @Override
            public Void visitAnnotation(AnnotationTree annotation, Void unused) {
                return null;
            }

            @Override
            public Void visitIdentifier(IdentifierTree identifier, Void unused) {
                add(imports.getOrDefault(identifier.getName().toString(), ""));
                return null;
            }

            @Override
            public Void visitMemberSelect(MemberSelectTree qualified, Void unused) {
                return add(qualified.toString()) ? null : super.visitMemberSelect(qualified, null);
            }

            private boolean add(String type) {
                boolean internal = INTERNAL.matcher(type).matches();
                if (internal) {
                    leaks.add(place + " -> " + type);
                }
                return internal;
            }
        }.scan(signature, null);
    }
}
