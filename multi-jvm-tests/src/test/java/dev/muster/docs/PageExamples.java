package dev.muster.docs;

import dev.muster.docs.MarkdownPage.CodeBlock;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Turns the Java blocks of one page into compilation units, and checks its excerpts. {@code CONTRIBUTING.md} describes
 * the rules for authors.
 *
 * <p>Each page has its own package. A block that declares only new types becomes a unit of that package. All other
 * blocks are fragments and share one unit, in which each is a class inside the class of the previous fragment. A
 * fragment therefore sees the members of earlier ones, and may declare the same names again.
 */
final class PageExamples {
    private static final String EXCERPT = "from:";
    private static final String HOST = "in:";
    private static final Pattern WORD = Pattern.compile("\\w+");
    private static final Pattern EXCERPT_GAP = Pattern.compile("(?m)^\\s*(?:// \\.\\.\\..*)?$");
    private static final List<String> DEFAULT_IMPORTS = List.of(
            "common.*",
            "java.nio.file.*",
            "java.time.*",
            "java.util.*",
            "java.util.concurrent.*",
            "java.util.function.*",
            "java.util.stream.*",
            "org.junit.jupiter.api.*",
            "static org.assertj.core.api.Assertions.assertThat",
            "static org.junit.jupiter.api.Assertions.*");

    /** Of two types with the same name, the one in {@code dev.muster.sharding} wins, and then the first. */
    private static final List<String> LISTED_TYPES = Stream.concat(
                    ApiTypes.ALL.stream(), ApiTypes.listedUnder("Import from").stream())
            .sorted(Comparator.comparing(type -> !type.startsWith("dev.muster.sharding.")))
            .toList();

    private final String page;
    private final String packageName;
    private final List<JavaText> imports = new ArrayList<>();
    private final Set<String> typeNames = new HashSet<>();
    private final List<List<JavaText>> typeBlocks = new ArrayList<>();
    private final List<Fragment> fragments = new ArrayList<>();
    private final List<ExampleSource> sources = new ArrayList<>();
    private final List<String> problems = new ArrayList<>();

    private record Fragment(int line, Optional<String> host, List<JavaText> parts) {}

    PageExamples(String page, String packageName, List<CodeBlock> blocks, JavaText context) {
        this.page = page;
        this.packageName = packageName;
        addContext(context);
        for (CodeBlock block : blocks) {
            if (block.comment().startsWith(EXCERPT)) {
                checkExcerpt(block);
            } else if (block.language().equals("java") && block.code().startsWith("module ")) {
                new ModuleDeclaration(block.code())
                        .problems()
                        .forEach(problem -> problems.add(page + ":" + block.line() + ": " + problem));
            } else if (block.language().equals("java")) {
                addBlock(block);
            }
        }
        typeBlocks.forEach(types ->
                types.forEach(newSource(types.get(0).file(), types.get(0).line(), types)::add));
        addFragments();
    }

    List<ExampleSource> sources() {
        return sources;
    }

    /** Returns the problems that were found without the compiler. */
    List<String> problems() {
        return problems;
    }

    private void addContext(JavaText context) {
        for (JavaText part : context.parts()) {
            if (part.importedName().isPresent()) {
                if (!ApiTypes.ALL.contains(part.importedName().orElseThrow())) {
                    problems.add(part.file() + ":" + part.line() + ": readers do not see this import, so it may only "
                            + "choose between types of Muster's API. List a library's type in docs/reference/types.md");
                }
                imports.add(part);
            } else {
                part.typeName().ifPresent(typeNames::add);
                typeBlocks.add(List.of(part));
            }
        }
    }

    private void addBlock(CodeBlock block) {
        List<JavaText> ownImports = new ArrayList<>();
        List<JavaText> parts = new ArrayList<>();
        for (JavaText part : new JavaText(page, block.line(), block.code()).parts()) {
            if (part.importedName().isPresent()) {
                checkImport(part);
                ownImports.add(part);
            } else if (!part.isPackage()) {
                parts.add(part);
            }
        }

        Optional<String> host = argument(block, HOST);
        boolean hasOnlyNewTypes = !parts.isEmpty()
                && parts.stream()
                        .allMatch(part -> part.typeName()
                                .filter(name -> !typeNames.contains(name))
                                .isPresent());
        if (host.isPresent() || !hasOnlyNewTypes) {
            imports.addAll(ownImports);
            fragments.add(new Fragment(block.line(), host, parts));
            return;
        }
        parts.forEach(part -> typeNames.add(part.typeName().orElseThrow()));
        if (ownImports.isEmpty()) {
            typeBlocks.add(parts);
        } else {
            // A reader will copy this block as a whole file, so it gets no further imports.
            ExampleSource file = new ExampleSource(packageName, page, block.line());
            Stream.concat(ownImports.stream(), parts.stream()).forEach(file::add);
            sources.add(file);
        }
    }

    private void addFragments() {
        ExampleSource source = newSource(
                page,
                1,
                fragments.stream().flatMap(each -> each.parts().stream()).toList());
        source.add("abstract class Fragments" + (typeNames.contains("Context") ? " extends Context {" : " {"));
        int openClasses = 1;
        for (Fragment fragment : fragments) {
            String superclass = fragment.host().map(host -> " extends " + host).orElse("");
            source.add(
                    new JavaText(page, fragment.line(), "abstract class Line" + fragment.line() + superclass + " {"));
            fragment.parts().stream().filter(JavaText::isMember).forEach(source::add);
            // The condition lets the statements end with or without a return.
            source.add("private Object statements() throws Throwable { if (true) {");
            fragment.parts().stream().filter(part -> !part.isMember()).forEach(source::add);
            source.add("} return null; }");
            if (fragment.host().isPresent()) {
                source.add("}");
            } else {
                openClasses++;
            }
        }
        source.add("}".repeat(openClasses));
    }

    /** Starts a unit that imports the defaults, the page's imports, and the listed types that {@code parts} mention. */
    private ExampleSource newSource(String file, int line, List<JavaText> parts) {
        ExampleSource source = new ExampleSource(packageName, file, line);
        DEFAULT_IMPORTS.forEach(name -> source.add("import " + name + ";"));
        imports.forEach(source::add);

        Set<String> unresolved = parts.stream()
                .flatMap(part -> WORD.matcher(part.code()).results().map(MatchResult::group))
                .collect(Collectors.toCollection(HashSet::new));
        unresolved.removeAll(typeNames);
        imports.forEach(part ->
                unresolved.remove(ApiTypes.simpleName(part.importedName().orElseThrow())));
        for (String type : LISTED_TYPES) {
            if (unresolved.remove(ApiTypes.simpleName(type))) {
                source.add("import " + type + ";");
            }
        }
        sources.add(source);
        return source;
    }

    private void checkImport(JavaText part) {
        String name = part.importedName().orElseThrow();
        if (name.startsWith("dev.muster.")
                && ApiTypes.ALL.stream().noneMatch(type -> (name + ".").startsWith(type + "."))) {
            problems.add(part.file() + ":" + part.line() + ": " + name + " is not a type that an api.txt lists");
        }
    }

    private void checkExcerpt(CodeBlock block) {
        String name = argument(block, EXCERPT).orElseThrow();
        Path file = Checkout.ROOT.resolve(name);
        String place = page + ":" + block.line() + ": ";
        if (!name.matches("(.*/)?src/(main|test)/(java|kotlin)/.*") || !Files.isRegularFile(file)) {
            problems.add(place + name + " is not a source file of a module");
            return;
        }
        String source = normalized(Checkout.read(file));
        int position = 0;
        for (String passage : EXCERPT_GAP.split(block.code(), -1)) {
            String wanted = normalized(passage);
            int index = source.indexOf(wanted, position);
            if (index < 0) {
                problems.add(place + name + " does not have these lines, in the page's order:\n" + passage.strip());
                return;
            }
            position = index + wanted.length();
        }
    }

    private static String normalized(String code) {
        return JavaText.withoutComments(code).replaceAll("\\s+", "");
    }

    private static Optional<String> argument(CodeBlock block, String marker) {
        return Optional.of(block.comment())
                .filter(comment -> comment.startsWith(marker))
                .map(comment -> comment.substring(marker.length()).strip());
    }
}
