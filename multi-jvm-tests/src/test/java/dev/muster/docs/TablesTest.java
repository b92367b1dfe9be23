package dev.muster.docs;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import org.junit.jupiter.api.Test;

/** Markdown silently drops extra cells and pads short rows, which puts figures under the wrong heading. */
class TablesTest {
    @Test
    void every_row_has_as_many_cells_as_its_header() {
        List<String> uneven = Checkout.files("", ".md").stream()
                .flatMap(page -> MarkdownPage.read(page).unevenTableRows().stream()
                        .map(line -> Checkout.ROOT.relativize(page) + ":" + line))
                .toList();

        assertThat(uneven).as("rows with more or fewer cells than their header").isEmpty();
    }

    @Test
    void finds_rows_that_are_too_short_or_too_long() {
        MarkdownPage page = new MarkdownPage("""
                | a | b |
                |---|---|
                | 1 |
                | escaped \\| pipe | 2 |
                | 1 | 2 | 3 |

                  | indented |
                  |---|---|
                """);

        assertThat(page.unevenTableRows()).containsExactly(3, 5, 8);
    }
}
