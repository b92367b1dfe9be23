package dev.muster.docs;

import java.nio.file.Path;
import java.util.List;

/** The top-level types that the {@code api.txt} files list. */
final class ApiTypes {
    /** Qualified names, sorted. */
    static final List<String> ALL = Checkout.files("", "api.txt").stream()
            .flatMap(file -> Checkout.read(file).lines())
            .map(line -> line.split("[:$]", 2)[0])
            .distinct()
            .sorted()
            .toList();

    private ApiTypes() {}

    /** Returns the qualified names in those tables of the page of types whose first column has this header. */
    static List<String> listedUnder(String header) {
        return MarkdownPage.read(Path.of("docs/reference/types.md")).tables(header).stream()
                .flatMap(table -> table.rows().stream())
                .flatMap(row -> MarkdownPage.codeSpans(row.get(1)).stream()
                        .map(type -> MarkdownPage.codeSpans(row.get(0)).get(0) + "." + type))
                .toList();
    }

    static String simpleName(String type) {
        return type.substring(type.lastIndexOf('.') + 1);
    }
}
