// SPDX-License-Identifier: Apache-2.0
package dev.fanout.cli;

import com.sun.source.tree.AssignmentTree;
import com.sun.source.tree.BinaryTree;
import com.sun.source.tree.BlockTree;
import com.sun.source.tree.CaseTree;
import com.sun.source.tree.ClassTree;
import com.sun.source.tree.CompilationUnitTree;
import com.sun.source.tree.CompoundAssignmentTree;
import com.sun.source.tree.ConditionalExpressionTree;
import com.sun.source.tree.ExpressionTree;
import com.sun.source.tree.IdentifierTree;
import com.sun.source.tree.IfTree;
import com.sun.source.tree.LambdaExpressionTree;
import com.sun.source.tree.LiteralTree;
import com.sun.source.tree.MemberReferenceTree;
import com.sun.source.tree.MemberSelectTree;
import com.sun.source.tree.MethodInvocationTree;
import com.sun.source.tree.MethodTree;
import com.sun.source.tree.NewClassTree;
import com.sun.source.tree.ParenthesizedTree;
import com.sun.source.tree.ReturnTree;
import com.sun.source.tree.SwitchExpressionTree;
import com.sun.source.tree.Tree;
import com.sun.source.tree.VariableTree;
import com.sun.source.tree.YieldTree;
import com.sun.source.util.JavacTask;
import com.sun.source.util.TreeScanner;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.IdentityHashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import javax.tools.JavaCompiler;
import javax.tools.StandardJavaFileManager;
import javax.tools.ToolProvider;

/**
 * Reads every variant of every problem's text from the main sources. Most variants need a rare state of a cluster, so no test
 * could provoke them all.
 *
 * <p>This is a small symbolic evaluator for string expressions, on javac's syntax trees. It follows conditionals, switches,
 * variables, constants, {@code Optional} chains, calls and parameters. A variant remembers the branches and callers that it
 * has chosen, so that a summary is only combined with its own remedy. Any other expression is a {@link #VALUE}.
 */
final class ProblemTexts {

    /** Stands for a name, a number or an exception. */
    static final String VALUE = "§";

    private static final int MAX_DEPTH = 60;

    /** These return a name, a number or an exception, whatever their code does. */
    private static final Set<String> VALUE_METHODS = Set.of(
            "statusLine", "firstLine", "duration", "word", "argument", "subject", "property", "toString", "name");

    /** These return the text of their receiver. */
    private static final Set<String> TRANSPARENT =
            Set.of("filter", "findFirst", "get", "orElseThrow", "stream", "strip", "replace", "collect", "sorted");

    /** One variant of a problem's text. Its file is the one that creates the problem. */
    record Text(String kind, String file, String summary, String cause, String remedy) {}

    /** A value of an expression, with the choices that lead to it. */
    private record Variant(String text, Map<Object, Object> choices) {}

    private final IdentityHashMap<Tree, Tree> parents = new IdentityHashMap<>();
    private final IdentityHashMap<Tree, Integer> ends = new IdentityHashMap<>();
    private final Map<String, List<MethodTree>> methods = new HashMap<>();
    private final Map<String, List<Tree>> calls = new HashMap<>();
    private final Map<String, List<Tree>> writes = new HashMap<>();
    private final IdentityHashMap<Tree, List<Tree>> results = new IdentityHashMap<>();
    private final Map<String, String> losses = new LinkedHashMap<>();
    private int depth;

    ProblemTexts(Path root) throws IOException {
        List<Path> files = new ArrayList<>();
        for (String module : Pattern.compile("<module>(fanout-(?:core|postgres)[^<]*)")
                .matcher(Files.readString(root.resolve("pom.xml")))
                .results()
                .map(match -> match.group(1))
                .distinct()
                .toList()) {
            Path main = root.resolve(module).resolve("src/main/java");
            try (Stream<Path> all = Files.exists(main) ? Files.walk(main) : Stream.empty()) {
                all.filter(file -> file.toString().endsWith(".java")).forEach(files::add);
            }
        }
        JavaCompiler javac = ToolProvider.getSystemJavaCompiler();
        try (StandardJavaFileManager manager = javac.getStandardFileManager(null, null, StandardCharsets.UTF_8)) {
            JavacTask task = (JavacTask)
                    javac.getTask(null, manager, null, null, null, manager.getJavaFileObjectsFromPaths(files));
            task.parse().forEach(unit -> new Indexer().scan(unit, unit));
        }
    }

    /** Returns the sentence on loss of each kind. */
    Map<String, String> losses() {
        return losses;
    }

    /** Returns the texts that a method can return. */
    List<String> returnedBy(String file, String method) {
        return methods.get(method).stream()
                .filter(one -> file(one).equals(file))
                .flatMap(one -> resultsOf(one, Map.of()).stream())
                .map(Variant::text)
                .toList();
    }

    List<Text> all() {
        return Stream.of("problem", "Problem")
                .flatMap(name -> calls.get(name).stream())
                .filter(call -> !file(call).equals("ProblemKind"))
                .flatMap(call -> texts(call).stream())
                .distinct()
                .toList();
    }

    private List<Text> texts(Tree call) {
        List<Tree> arguments = arguments(call);
        Tree kind = call instanceof NewClassTree && !arguments.isEmpty() ? arguments.getFirst() : receiver(call);
        int size = arguments.size();
        if (kind == null || size < 3) {
            return List.of();
        }
        List<Text> texts = new ArrayList<>();
        for (Variant id : evaluate(kind, Map.of())) {
            if (!losses.containsKey(id.text())) {
                continue;
            }
            boolean hasSummary = call instanceof NewClassTree
                    ? size == 6
                    : size == 5 || (size == 4 && !isSeverity(arguments.getFirst()));
            List<Variant> summaries = hasSummary
                    ? evaluate(arguments.get(size - 3), id.choices())
                    : List.of(new Variant(VALUE + ": " + id.text().replace('_', ' '), id.choices()));
            for (Variant summary : summaries) {
                for (Variant cause : evaluate(arguments.get(size - 2), summary.choices())) {
                    for (Variant remedy : evaluate(arguments.getLast(), cause.choices())) {
                        texts.add(new Text(id.text(), file(call), summary.text(), cause.text(), remedy.text()));
                    }
                }
            }
        }
        return List.copyOf(texts);
    }

    /** Tells the two overloads with four parameters apart. */
    private boolean isSeverity(Tree argument) {
        VariableTree variable = argument instanceof IdentifierTree name ? declaration(name) : null;
        return argument.toString().matches("(?s)true|false|!.*|.*(&&|\\|\\||[=!]=| [<>] |\\.(is|has)[A-Z]\\w*\\().*")
                || (variable != null && String.valueOf(variable.getType()).equals("boolean"));
    }

    private List<Variant> evaluate(Tree tree, Map<Object, Object> choices) {
        depth++;
        try {
            return depth > MAX_DEPTH
                    ? value(choices)
                    : expand(tree, choices).stream().distinct().toList();
        } finally {
            depth--;
        }
    }

    private List<Variant> expand(Tree tree, Map<Object, Object> choices) {
        return switch (tree) {
            case LiteralTree literal
            when literal.getValue() instanceof String text -> List.of(new Variant(text, choices));
            case ParenthesizedTree inner -> evaluate(inner.getExpression(), choices);
            case BinaryTree sum
            when sum.getKind() == Tree.Kind.PLUS ->
                append(evaluate(sum.getLeftOperand(), choices), sum.getRightOperand());
            case ConditionalExpressionTree branch ->
                union(
                        choose(condition(branch.getCondition()), true, branch.getTrueExpression(), choices),
                        choose(condition(branch.getCondition()), false, branch.getFalseExpression(), choices));
            case SwitchExpressionTree _, LambdaExpressionTree _ -> resultsOf(tree, choices);
            case IdentifierTree name -> variable(name, choices);
            case MemberSelectTree field -> constant(field.getIdentifier().toString(), owner(field), choices);
            case MethodInvocationTree call -> call(call, choices);
            default -> value(choices);
        };
    }

    private List<Variant> call(MethodInvocationTree call, Map<Object, Object> choices) {
        String name = name(call);
        Tree receiver = receiver(call);
        List<Tree> arguments = arguments(call);
        if (receiver != null) {
            if (receiver.toString().equals("Optional")) {
                return arguments.isEmpty() ? List.of() : evaluate(arguments.getFirst(), choices);
            } else if (name.matches("orElse|orElseGet|or")) {
                return union(evaluate(receiver, choices), evaluate(arguments.getFirst(), choices));
            } else if (name.matches("map|flatMap") && arguments.size() == 1) {
                return arguments.getFirst() instanceof MemberReferenceTree method
                        ? invoke(method.getName().toString(), method.getQualifierExpression(), method, choices)
                        : evaluate(arguments.getFirst(), choices);
            } else if (TRANSPARENT.contains(name) || (name.equals("id") && isKind(receiver, choices))) {
                return evaluate(receiver, choices);
            }
        }
        if (name.equals("count") && arguments.size() == 2) {
            return append(List.of(new Variant(VALUE + " ", choices)), arguments.getLast());
        }
        if (name.matches("format|formatted")) {
            List<Variant> texts =
                    name.equals("format") ? List.of(new Variant("", choices)) : evaluate(receiver, choices);
            for (Tree argument : arguments) {
                texts = append(texts, argument);
            }
            return texts.stream()
                    .map(one -> new Variant(
                            one.text().replaceAll("%[\\d$,.]*[sdf]", VALUE).replaceAll("\\.§+$", "."), one.choices()))
                    .toList();
        }
        return invoke(name, receiver, call, choices);
    }

    private boolean isKind(Tree tree, Map<Object, Object> choices) {
        return evaluate(tree, choices).stream().anyMatch(one -> losses.containsKey(one.text()));
    }

    private List<Variant> invoke(String name, Tree receiver, Tree call, Map<Object, Object> choices) {
        MethodTree method = VALUE_METHODS.contains(name) ? null : resolve(name, receiver, call);
        if (method == null) {
            return VALUE_METHODS.contains(name) || receiver == null ? value(choices) : component(name, call, choices);
        }
        if (!String.valueOf(method.getReturnType()).matches("(Optional<)?(String|ProblemKind)>?")
                || method.getBody() == null
                || choices.containsKey(method)) {
            return value(choices);
        }
        // The next call of this method chooses anew.
        return resultsOf(method, with(choices, method, call)).stream()
                .map(one -> {
                    Map<Object, Object> outer = new HashMap<>(one.choices());
                    outer.keySet().removeIf(key -> key == method || (key instanceof List<?> in && in.contains(method)));
                    return new Variant(one.text(), outer);
                })
                .toList();
    }

    /** Returns the values of a component of a record that the same file declares. */
    private List<Variant> component(String name, Tree use, Map<Object, Object> choices) {
        for (Tree write : writes.getOrDefault(name, List.of())) {
            if (file(write).equals(file(use))
                    && parents.get(write) instanceof ClassTree type
                    && type.getKind() == Tree.Kind.RECORD) {
                int index = type.getMembers().indexOf(write);
                return calls.getOrDefault(type.getSimpleName().toString(), List.of()).stream()
                        .filter(call -> arguments(call).size() > index)
                        .flatMap(call -> choose(type, call, arguments(call).get(index), choices).stream())
                        .toList();
            }
        }
        return value(choices);
    }

    /** Without types, a method is known by its class, by its file, or because no other has its name. */
    private MethodTree resolve(String name, Tree receiver, Tree call) {
        String target = receiver == null || receiver.toString().equals("this") ? file(call) : receiver.toString();
        List<MethodTree> named = methods.getOrDefault(name, List.of()).stream()
                .filter(method -> call instanceof MemberReferenceTree
                        || method.getParameters().size() == arguments(call).size())
                .toList();
        boolean isUnique = named.size() == 1
                && !Character.isUpperCase(target.charAt(0))
                && !named.getFirst().getParameters().isEmpty();
        return named.stream()
                .filter(method -> isUnique
                        || (receiver == null && named.size() == 1)
                        || file(method).equals(target))
                .findFirst()
                .orElse(null);
    }

    private List<Variant> resultsOf(Tree function, Map<Object, Object> choices) {
        return results.getOrDefault(function, List.of()).stream()
                .flatMap(result -> evaluate(result, choices).stream())
                .toList();
    }

    private List<Variant> variable(IdentifierTree use, Map<Object, Object> choices) {
        String name = use.getName().toString();
        VariableTree variable = declaration(use);
        return switch (variable == null ? null : parents.get(variable)) {
            case null -> constant(name, "ProblemKind", choices);
            case ClassTree _ -> constant(name, file(use), choices);
            case MethodTree method -> parameter(method, method.getParameters().indexOf(variable), choices);
            case LambdaExpressionTree lambda ->
                parents.get(lambda) instanceof MethodInvocationTree call
                                && name(call).matches("map|flatMap|ifPresent")
                                && receiver(call) != null
                        ? evaluate(receiver(call), choices)
                        : value(choices);
            default -> local(variable, use, choices);
        };
    }

    private VariableTree declaration(IdentifierTree use) {
        List<Tree> named = writes.getOrDefault(use.getName().toString(), List.of());
        for (Tree scope = parents.get(use); scope != null; scope = parents.get(scope)) {
            for (Tree write : named) {
                if (write instanceof VariableTree variable
                        && parents.get(write) == scope
                        && (scope instanceof ClassTree || ends.get(write) < ends.get(use))) {
                    return variable;
                }
            }
        }
        return null;
    }

    private List<Variant> constant(String name, String owner, Map<Object, Object> choices) {
        if (owner.equals("ProblemKind")
                && losses.containsKey(name.toLowerCase(Locale.ROOT))
                && name.matches("[A-Z_]+")) {
            return List.of(new Variant(name.toLowerCase(Locale.ROOT), choices));
        }
        List<Variant> all = writes.getOrDefault(name, List.of()).stream()
                .filter(write -> file(write).equals(owner))
                .map(write -> switch (write) {
                    case VariableTree field when parents.get(field) instanceof ClassTree -> field.getInitializer();
                    case AssignmentTree assignment -> assignment.getExpression();
                    default -> null;
                })
                .filter(Objects::nonNull)
                .flatMap(initializer -> choose(name + owner, initializer, initializer, choices).stream())
                .toList();
        return all.isEmpty() ? value(choices) : all;
    }

    private List<Variant> parameter(MethodTree method, int index, Map<Object, Object> choices) {
        if (!method.getParameters().get(index).getType().toString().matches("(Optional<)?(String|ProblemKind)>?")
                || method.getParameters().get(index).getName().toString().matches("name|child|key|queue|stream")) {
            return value(choices);
        }
        String name = method.getName().toString();
        List<Tree> callers = calls.getOrDefault(name, List.of()).stream()
                .filter(call -> resolve(name, receiver(call), call) == method)
                .toList();
        return callers.isEmpty() || choices.get(method) instanceof MemberReferenceTree
                ? value(choices)
                : callers.stream()
                        .flatMap(call -> choose(method, call, arguments(call).get(index), choices).stream())
                        .toList();
    }

    /** Applies the assignments that precede a use. Each applies only in the branches that contain it. */
    private List<Variant> local(VariableTree variable, Tree use, Map<Object, Object> choices) {
        Tree last = variable;
        for (Tree write : writes.get(variable.getName().toString())) {
            if (target(write) instanceof IdentifierTree name
                    && ends.get(write) < ends.get(use)
                    && declaration(name) == variable) {
                last = write;
            }
        }
        if (last == variable) {
            return variable.getInitializer() != null
                    ? evaluate(variable.getInitializer(), choices)
                    : parents.get(variable) instanceof BlockTree ? List.of() : value(choices);
        }
        List<Variant> all = new ArrayList<>();
        Map<Object, Object> taken = choices;
        for (Tree inner = last; inner != parents.get(variable); inner = parents.get(inner)) {
            Tree outer = parents.get(inner);
            if (outer instanceof IfTree || outer instanceof CaseTree) {
                Object key = outer instanceof IfTree branch ? condition(branch.getCondition()) : outer;
                boolean side = !(outer instanceof IfTree branch) || branch.getThenStatement() == inner;
                if (!Objects.equals(choices.get(key), side)) {
                    all.addAll(local(variable, target(last), with(choices, key, !side)));
                }
                if (Objects.equals(choices.get(key), !side)) {
                    return all;
                }
                taken = with(taken, key, side);
            }
        }
        all.addAll(
                last instanceof CompoundAssignmentTree sum
                        ? append(local(variable, target(last), taken), sum.getExpression())
                        : evaluate(((AssignmentTree) last).getExpression(), taken));
        return all;
    }

    private static Tree target(Tree write) {
        return switch (write) {
            case AssignmentTree assignment -> assignment.getVariable();
            case CompoundAssignmentTree assignment -> assignment.getVariable();
            default -> null;
        };
    }

    /** Equal conditions of one method have equal results. */
    private Object condition(Tree condition) {
        Tree scope = condition;
        while (!(scope instanceof MethodTree || scope instanceof ClassTree)) {
            scope = parents.get(scope);
        }
        return List.of(scope, (condition instanceof ParenthesizedTree in ? in.getExpression() : condition).toString());
    }

    private List<Variant> choose(Object key, Object choice, Tree tree, Map<Object, Object> choices) {
        return choices.getOrDefault(key, choice).equals(choice)
                ? evaluate(tree, with(choices, key, choice))
                : List.of();
    }

    private List<Variant> append(List<Variant> starts, Tree end) {
        return starts.stream()
                .flatMap(start -> evaluate(end, start.choices()).stream()
                        .map(rest -> new Variant(start.text() + rest.text(), rest.choices())))
                .toList();
    }

    private static Map<Object, Object> with(Map<Object, Object> choices, Object key, Object choice) {
        Map<Object, Object> more = new HashMap<>(choices);
        more.put(key, choice);
        return more;
    }

    private static List<Variant> union(List<Variant> some, List<Variant> others) {
        return Stream.concat(some.stream(), others.stream()).toList();
    }

    private static List<Variant> value(Map<Object, Object> choices) {
        return List.of(new Variant(VALUE, choices));
    }

    private String owner(MemberSelectTree field) {
        return field.getExpression().toString().equals("this")
                ? file(field)
                : field.getExpression().toString();
    }

    private String file(Tree tree) {
        Tree top = tree;
        while (!(parents.get(top) instanceof CompilationUnitTree)) {
            top = parents.get(top);
        }
        return top instanceof ClassTree type ? type.getSimpleName().toString() : "";
    }

    private static String name(MethodInvocationTree call) {
        return call.getMethodSelect() instanceof MemberSelectTree member
                ? member.getIdentifier().toString()
                : call.getMethodSelect().toString();
    }

    private static Tree receiver(Tree call) {
        return call instanceof MethodInvocationTree method
                        && method.getMethodSelect() instanceof MemberSelectTree member
                ? member.getExpression()
                : null;
    }

    private static List<Tree> arguments(Tree call) {
        return List.copyOf(
                call instanceof NewClassTree creation
                        ? creation.getArguments()
                        : ((MethodInvocationTree) call).getArguments());
    }

    private final class Indexer extends TreeScanner<Void, Tree> {

        @Override
        public Void scan(Tree tree, Tree parent) {
            if (tree == null) {
                return null;
            }
            if (tree != parent) {
                parents.put(tree, parent);
            }
            super.scan(tree, tree);
            ends.put(tree, ends.size());
            index(tree);
            return null;
        }

        private void index(Tree tree) {
            switch (tree) {
                case MethodTree method -> add(methods, method.getName().toString(), method);
                case MethodInvocationTree call -> add(calls, name(call), call);
                case NewClassTree call -> {
                    String type = call.getIdentifier().toString().replaceFirst(".*\\.", "");
                    add(calls, type, call);
                    if (type.equals("ProblemKind") && parents.get(call) instanceof VariableTree kind) {
                        losses.put(
                                kind.getName().toString().toLowerCase(Locale.ROOT),
                                call.getArguments().size() == 3
                                        ? evaluate(call.getArguments().get(1), Map.of())
                                                .getFirst()
                                                .text()
                                        : "");
                    }
                }
                case VariableTree variable -> add(writes, variable.getName().toString(), variable);
                case AssignmentTree _, CompoundAssignmentTree _ ->
                    add(writes, target(tree).toString().replace("this.", ""), tree);
                case ReturnTree result
                when result.getExpression() != null ->
                    add(
                            results,
                            enclosing(tree, Tree.Kind.METHOD, Tree.Kind.LAMBDA_EXPRESSION),
                            result.getExpression());
                case YieldTree result -> add(results, enclosing(tree, Tree.Kind.SWITCH_EXPRESSION), result.getValue());
                case LambdaExpressionTree lambda
                when !(lambda.getBody() instanceof BlockTree) -> add(results, lambda, lambda.getBody());
                default -> {}
            }
        }

        private Tree enclosing(Tree tree, Tree.Kind... kinds) {
            return List.of(kinds).contains(tree.getKind()) ? tree : enclosing(parents.get(tree), kinds);
        }

        @Override
        public Void visitCase(CaseTree rule, Tree self) {
            super.visitCase(rule, self);
            if (parents.get(rule) instanceof SwitchExpressionTree choice
                    && rule.getBody() instanceof ExpressionTree result) {
                add(results, choice, result);
            }
            return null;
        }

        private static <K, V> void add(Map<K, List<V>> index, K key, V value) {
            index.computeIfAbsent(key, _ -> new ArrayList<>()).add(value);
        }
    }
}
