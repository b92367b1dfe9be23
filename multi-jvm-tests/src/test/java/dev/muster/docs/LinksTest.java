package dev.muster.docs;

import static org.assertj.core.api.Assertions.assertThat;

import java.net.URLDecoder;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;

class LinksTest {
    private static final Pattern ABSOLUTE_URL = Pattern.compile("[a-z][a-z0-9+.-]*:.*");

    private final Map<Path, Set<String>> anchorsByPage = new HashMap<>();

    @Test
    void every_relative_link_and_anchor_resolves() {
        List<Path> pages = Checkout.files("", ".md");

        List<String> broken = new ArrayList<>();
        for (Path page : pages) {
            for (MarkdownPage.Link link : relativeLinks(page)) {
                if (!resolves(page, link.target())) {
                    broken.add(Checkout.ROOT.relativize(page) + ":" + link.line() + ": " + link.target());
                }
            }
        }

        assertThat(pages).contains(Checkout.ROOT.resolve("README.md"));
        assertThat(broken)
                .withFailMessage("%d broken links:%n%s", broken.size(), String.join("\n", broken))
                .isEmpty();
    }

    @Test
    void the_index_lists_every_page_of_the_manual() {
        Path index = Checkout.ROOT.resolve("docs/README.md");

        List<Path> listed = relativeLinks(index).stream()
                .map(link -> fileOf(index, link.target()))
                .toList();

        // The decision records are listed as one directory.
        assertThat(Checkout.files("docs", ".md"))
                .filteredOn(page -> !page.equals(index) && !listed.contains(page) && !listed.contains(page.getParent()))
                .as("pages that docs/README.md does not list")
                .isEmpty();
    }

    private static List<MarkdownPage.Link> relativeLinks(Path page) {
        return MarkdownPage.read(page).links().stream()
                .filter(link -> !ABSOLUTE_URL.matcher(link.target()).matches())
                .toList();
    }

    private boolean resolves(Path page, String target) {
        Path file = fileOf(page, target);
        if (!file.startsWith(Checkout.ROOT) || !Files.exists(file)) {
            return false;
        }
        int hash = target.indexOf('#');
        if (hash < 0 || !file.toString().endsWith(".md")) {
            return true;
        }
        return anchorsByPage
                .computeIfAbsent(file, absent -> MarkdownPage.read(file).anchors())
                .contains(decode(target.substring(hash + 1)));
    }

    private static Path fileOf(Path page, String target) {
        String path = target.replaceFirst("#.*", "");
        return path.isEmpty() ? page : page.resolveSibling(decode(path)).normalize();
    }

    private static String decode(String urlPart) {
        return URLDecoder.decode(urlPart.replace("+", "%2B"), StandardCharsets.UTF_8);
    }
}
