package dev.muster.docs;

import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;

/**
 * Reads the code blocks, tables, links and anchors of a page, in the subset of GitHub's Markdown that the manual uses.
 */
record MarkdownPage(String text) {
    private static final Pattern CODE_BLOCK = Pattern.compile("(?ms)^[ >]*(`{3,})(\\w*)[^\n]*\n(.*?)^[ >]*\\1 *$");
    private static final Pattern CODE_SPAN = Pattern.compile("(`+)([^`]+)\\1");
    private static final Pattern TABLE = Pattern.compile("(?m)^(\\|.*)\n\\|[-:| ]+\n((?:\\|.*\n)+)");
    private static final Pattern TABLE_ROW = Pattern.compile("[ >]*\\|.*");
    private static final Pattern HEADING = Pattern.compile("(?m)^#{1,6} +(.+?) *$");
    private static final Pattern HTML_ANCHOR = Pattern.compile("<a +(?:id|name)=\"([^\"]+)\"");

    /** An inline link or image, a link reference definition, or an HTML link or image. */
    private static final Pattern LINK =
            Pattern.compile("(?m)(?:]\\(\\s*|^\\[[^]^\n]+]: +|<(?:a|img) [^>]*(?:href|src)=\")([^\\s)\"]+)");

    /**
     * A fenced block.
     *
     * @param line the number of the first line of its code
     * @param comment the text of the HTML comment directly above it, or an empty string
     */
    record CodeBlock(String language, String code, int line, String comment) {}

    record Table(List<String> header, List<List<String>> rows) {}

    record Link(int line, String target) {}

    /** Reads a page; a relative path starts at the root of the checkout. */
    static MarkdownPage read(Path file) {
        return new MarkdownPage(Checkout.read(Checkout.ROOT.resolve(file)));
    }

    /** Returns the contents of the code spans in a table cell or any other text. */
    static List<String> codeSpans(String text) {
        return CODE_SPAN.matcher(text).results().map(span -> span.group(2)).toList();
    }

    /** Returns the part of the page from the first heading up to, but excluding, the second. */
    MarkdownPage between(String firstHeading, String endHeading) {
        return new MarkdownPage(text.substring(indexOfHeading(firstHeading), indexOfHeading(endHeading)));
    }

    List<CodeBlock> codeBlocks() {
        return CODE_BLOCK
                .matcher(text)
                .results()
                .map(block -> new CodeBlock(
                        block.group(2),
                        block.group(3),
                        (int) text.substring(0, block.start(3)).lines().count() + 1,
                        commentBefore(block.start())))
                .toList();
    }

    List<String> code(String language) {
        return codeBlocks().stream()
                .filter(block -> block.language().equals(language))
                .map(CodeBlock::code)
                .toList();
    }

    /** Returns the tables whose first column header starts with {@code prefix}. */
    List<Table> tables(String prefix) {
        return TABLE.matcher(prose())
                .results()
                .map(table -> new Table(
                        cells(table.group(1)),
                        table.group(2).lines().map(MarkdownPage::cells).toList()))
                .filter(table -> table.header().get(0).startsWith(prefix))
                .toList();
    }

    /** Returns the line numbers of the table rows, including delimiter rows, that differ in width from their header. */
    List<Integer> unevenTableRows() {
        List<String> lines = prose().lines().toList();
        List<Integer> uneven = new ArrayList<>();
        int headerIndex = 0;
        for (int index = 0; index < lines.size(); index++) {
            String line = lines.get(index);
            if (!TABLE_ROW.matcher(line).matches()) {
                headerIndex = index + 1;
            } else if (cells(line).size() != cells(lines.get(headerIndex)).size()) {
                uneven.add(index + 1);
            }
        }
        return uneven;
    }

    List<Link> links() {
        String prose = CODE_SPAN.matcher(prose()).replaceAll(MarkdownPage::lineBreaksOf);
        return LINK.matcher(prose)
                .results()
                .map(link ->
                        new Link((int) prose.substring(0, link.end()).lines().count(), link.group(1)))
                .toList();
    }

    /** Returns the explicit anchors, and those that GitHub generates for headings. */
    Set<String> anchors() {
        String prose = prose();
        Set<String> anchors = new HashSet<>();
        HEADING.matcher(prose).results().forEach(heading -> {
            String slug = heading.group(1)
                    .replaceAll("]\\([^)]*\\)", "")
                    .toLowerCase(Locale.ROOT)
                    .replaceAll("[^\\p{L}\\p{N}_ -]", "")
                    .replace(' ', '-');
            String anchor = slug;
            for (int duplicate = 1; !anchors.add(anchor); duplicate++) {
                anchor = slug + "-" + duplicate;
            }
        });
        HTML_ANCHOR.matcher(prose).results().forEach(anchor -> anchors.add(anchor.group(1)));
        return anchors;
    }

    /** Returns the text without code blocks, but with the same line numbers. */
    String prose() {
        return CODE_BLOCK.matcher(text).replaceAll(MarkdownPage::lineBreaksOf);
    }

    private String commentBefore(int index) {
        String before = text.substring(0, index).stripTrailing();
        return before.endsWith("-->")
                ? before.substring(before.lastIndexOf("<!--") + 4, before.length() - 3)
                        .strip()
                : "";
    }

    private int indexOfHeading(String heading) {
        int index = text.indexOf("# " + heading + "\n");
        if (index < 0) {
            throw new AssertionError("The page has no heading '" + heading + "'");
        }
        return index;
    }

    private static String lineBreaksOf(MatchResult match) {
        return match.group().replaceAll("[^\n]", "");
    }

    private static List<String> cells(String row) {
        List<String> cells = new ArrayList<>(Arrays.asList(row.split("(?<!\\\\)\\|", -1)));
        cells.replaceAll(String::strip);
        return List.copyOf(cells.subList(1, cells.size() - 1));
    }
}
