package dev.muster.docs;

import static java.util.stream.Collectors.groupingBy;
import static java.util.stream.Collectors.joining;
import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** Checks that the manual shows every type of the API in a code span or an example, and not only in its index. */
class ApiInManualTest {
    private static final List<String> EXCLUDED = List.of("docs/adr", "docs/internals", "docs/reference/types.md");

    @Test
    void every_type_of_the_api_appears_on_a_page_other_than_the_index() {
        List<MarkdownPage> pages = Checkout.files("docs", ".md").stream()
                .filter(file -> EXCLUDED.stream().noneMatch(Checkout.ROOT.relativize(file)::startsWith))
                .map(MarkdownPage::read)
                .toList();

        assertThat(findMissing(ApiTypes.ALL, pages))
                .as("types that the manual does not show; describe each where users meet it, or make it internal")
                .isEmpty();
    }

    @Test
    void a_word_in_prose_or_a_part_of_another_name_does_not_count() {
        MarkdownPage page = new MarkdownPage("Key `KeyKind` `Idempotency-Key` `Other.Key`, and a `Dot`\n");

        assertThat(findMissing(List.of("a.Key", "a.Dot"), List.of(page))).containsExactly("a.Key");
    }

    @Test
    void all_but_one_of_the_types_that_share_a_name_need_their_package() {
        List<String> types = List.of("a.View", "b.View");

        assertThat(findMissing(types, List.of(new MarkdownPage("`View`")))).isEqualTo(types);
        assertThat(findMissing(types, List.of(new MarkdownPage("`View` in `b`"))))
                .isEmpty();
    }

    private static List<String> findMissing(List<String> types, List<MarkdownPage> pages) {
        List<String> code = pages.stream().map(ApiInManualTest::codeOf).toList();
        return types.stream().collect(groupingBy(ApiTypes::simpleName)).values().stream()
                .flatMap(namesakes -> findMissingNamesakes(namesakes, code).stream())
                .sorted()
                .toList();
    }

    /** A simple name stands for one type. Each other type of that name needs a page that also names its package. */
    private static List<String> findMissingNamesakes(List<String> namesakes, List<String> code) {
        String name = ApiTypes.simpleName(namesakes.get(0));
        Pattern mention = Pattern.compile("(?<![\\w-])(?<![A-Z]\\w{0,40}\\.)" + name + "\\b");
        List<String> mentioning = code.stream()
                .filter(page -> page.contains(name))
                .filter(mention.asPredicate())
                .toList();
        List<String> unqualified = namesakes.stream()
                .filter(type -> mentioning.stream().noneMatch(packageOf(type).asPredicate()))
                .toList();
        return mentioning.isEmpty() || unqualified.size() > 1 ? unqualified : List.of();
    }

    private static Pattern packageOf(String type) {
        return Pattern.compile("\\b" + Pattern.quote(type.substring(0, type.lastIndexOf('.'))) + "\\b(?!\\.[a-z])");
    }

    private static String codeOf(MarkdownPage page) {
        return Stream.concat(
                        MarkdownPage.codeSpans(page.prose()).stream(),
                        Stream.of("java", "kotlin").flatMap(language -> page.code(language).stream()))
                .collect(joining("\n"));
    }
}
