package dev.muster.docs;

import com.sun.source.tree.RequiresTree;
import com.sun.source.util.JavacTask;
import com.sun.source.util.TreeScanner;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.URI;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import javax.tools.JavaFileObject;
import javax.tools.SimpleJavaFileObject;
import javax.tools.ToolProvider;

/**
 * A {@code module-info.java} in the manual. Muster's modules get their names only when they are packaged, so the
 * declaration is parsed and the names that it requires are looked up in the POMs.
 */
final class ModuleDeclaration extends SimpleJavaFileObject {
    private final String code;

    ModuleDeclaration(String code) {
        super(URI.create("example:///module-info.java"), Kind.SOURCE);
        this.code = code;
    }

    @Override
    public CharSequence getCharContent(boolean ignoreEncodingErrors) {
        return code;
    }

    List<String> problems() {
        List<String> problems = new ArrayList<>();
        JavacTask task = (JavacTask) ToolProvider.getSystemJavaCompiler()
                .getTask(
                        null,
                        null,
                        diagnostic -> problems.add(diagnostic.getMessage(Locale.ROOT)),
                        List.of("-proc:none"),
                        null,
                        List.<JavaFileObject>of(this));
        List<String> poms =
                Checkout.files("", "pom.xml").stream().map(Checkout::read).toList();
        TreeScanner<Void, Void> requiredModules = new TreeScanner<>() {
            @Override
            public Void visitRequires(RequiresTree requires, Void unused) {
                String name = requires.getModuleName().toString();
                if (poms.stream().noneMatch(pom -> pom.contains("<muster.module>" + name + "<"))) {
                    problems.add(name + " is not a module of Muster");
                }
                return null;
            }
        };
        try {
            requiredModules.scan(task.parse(), null);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        return problems;
    }
}
