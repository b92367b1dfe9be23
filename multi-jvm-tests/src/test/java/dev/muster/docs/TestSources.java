package dev.muster.docs;

import com.sun.source.tree.AnnotationTree;
import com.sun.source.tree.ClassTree;
import com.sun.source.tree.CompilationUnitTree;
import com.sun.source.tree.MethodTree;
import com.sun.source.tree.ModifiersTree;
import com.sun.source.tree.Tree;
import com.sun.source.util.JavacTask;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import javax.lang.model.element.Modifier;
import javax.tools.JavaCompiler;
import javax.tools.StandardJavaFileManager;
import javax.tools.ToolProvider;

/** Finds test methods and their tags by parsing sources, because other modules' tests are not on the class path. */
record TestSources(List<Path> files) {
    /**
     * A test method, which may be inherited or in a nested class.
     *
     * @param annotations those of the method and of all classes through which it is run
     */
    record TestMethod(String name, List<String> annotations) {
        boolean isEnabled() {
            return annotations.stream().noneMatch(annotation -> annotation.matches("@Disabled(\\(.*)?"));
        }

        boolean isSlowOrChaos() {
            return annotations.contains("@Tag(\"slow\")") || annotations.contains("@Tag(\"chaos\")");
        }
    }

    /** Returns the enabled tests of the concrete top-level classes with this simple name. */
    List<TestMethod> testsOf(String className) {
        List<TestMethod> tests = new ArrayList<>();
        for (Path file : filesNamed(className).toList()) {
            ClassTree type = parse(file);
            if (!type.getModifiers().getFlags().contains(Modifier.ABSTRACT)) {
                collect(type, List.of(type), List.of(), tests);
            }
        }
        return tests.stream().filter(TestMethod::isEnabled).toList();
    }

    private void collect(
            ClassTree type, List<ClassTree> scopes, List<String> outerAnnotations, List<TestMethod> tests) {
        List<String> annotations = concat(outerAnnotations, annotationsOf(type.getModifiers()));
        for (Tree member : type.getMembers()) {
            if (member instanceof MethodTree method) {
                List<String> own = annotationsOf(method.getModifiers());
                if (own.stream().anyMatch(text -> text.matches("(?s)@(\\w*Test|ClusterProperty|TestFactory)\\b.*"))) {
                    tests.add(new TestMethod(method.getName().toString(), concat(annotations, own)));
                }
            } else if (member instanceof ClassTree nested
                    && annotationsOf(nested.getModifiers()).contains("@Nested")) {
                collect(nested, concat(List.of(nested), scopes), annotations, tests);
            }
        }
        Stream.concat(Stream.ofNullable(type.getExtendsClause()), type.getImplementsClause().stream())
                .flatMap(name -> findType(name.toString().replaceAll("<.*", ""), scopes).stream())
                .forEach(parent -> collect(parent, concat(List.of(parent), scopes), annotations, tests));
    }

    private Optional<ClassTree> findType(String name, List<ClassTree> scopes) {
        int dot = name.indexOf('.');
        if (dot > 0) {
            return findType(name.substring(0, dot), scopes)
                    .flatMap(outer -> findType(name.substring(dot + 1), List.of(outer)));
        }
        Stream<ClassTree> members = scopes.stream()
                .flatMap(scope -> scope.getMembers().stream())
                .filter(ClassTree.class::isInstance)
                .map(ClassTree.class::cast)
                .filter(member -> member.getSimpleName().contentEquals(name));
        return Stream.concat(members, filesNamed(name).map(TestSources::parse)).findFirst();
    }

    private Stream<Path> filesNamed(String className) {
        return files.stream().filter(file -> file.endsWith(className + ".java"));
    }

    private static List<String> annotationsOf(ModifiersTree modifiers) {
        return modifiers.getAnnotations().stream().map(AnnotationTree::toString).toList();
    }

    private static <T> List<T> concat(List<T> first, List<T> second) {
        return Stream.concat(first.stream(), second.stream()).toList();
    }

    private static ClassTree parse(Path file) {
        JavaCompiler compiler = ToolProvider.getSystemJavaCompiler();
        try (StandardJavaFileManager manager = compiler.getStandardFileManager(null, null, null)) {
            JavacTask task = (JavacTask) compiler.getTask(
                    null, manager, null, List.of("-proc:none"), null, manager.getJavaFileObjects(file));
            CompilationUnitTree unit = task.parse().iterator().next();
            return (ClassTree) unit.getTypeDecls().get(0);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}
