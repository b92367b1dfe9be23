package dev.muster.runtime.view;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.muster.membership.wire.Extension;
import dev.muster.membership.wire.Extensions;
import dev.muster.persistence.view.ViewStore.Progress;
import java.util.Base64;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.Test;

class FillPositionTest {
    @Test
    void the_codes_are_stored_apart_from_the_polled_ids() {
        FillPosition position = FillPosition.beginAt("7").withCodes(Set.of("aa", "bb"));
        List<String> ids = List.of("muster-view-code-cc", "a b", "");

        Progress stored = position.toProgress(ids);

        assertThat(FillPosition.of(stored)).hasValue(position);
        assertThat(FillPosition.polledIdsOf(stored)).isEqualTo(ids);
    }

    @Test
    void reads_the_codes_that_bd94942b2_has_stored_as_ids() {
        Progress stored = new Progress("7", "> " + base64("muster-view-code-aa") + " " + base64("order-1"), true);

        assertThat(FillPosition.of(stored).orElseThrow().codes()).containsExactly("aa");
        assertThat(FillPosition.polledIdsOf(stored)).containsExactly("order-1");
    }

    @Test
    void a_position_without_codes_has_the_unknown_one() {
        assertThat(FillPosition.of(new Progress("7", ">", true)).orElseThrow().codes())
                .containsExactly(FillPosition.UNKNOWN_CODE);
    }

    @Test
    void an_unknown_optional_extension_is_stored_again() {
        Extension unknown = Extension.optional(9, content -> content.writeString("new"));

        Progress next = FillPosition.of(storeWith(unknown))
                .orElseThrow()
                .withOffset("8")
                .asReady()
                .toProgress(List.of());

        assertThat(FillPosition.of(next).orElseThrow().skipped().all()).containsExactly(unknown);
    }

    @Test
    void an_unknown_required_extension_is_refused() {
        Progress stored = storeWith(Extension.required(9, content -> content.writeString("new")));

        assertThatThrownBy(() -> FillPosition.of(stored)).hasMessageContaining("newer release of Muster");
    }

    private static Progress storeWith(Extension extension) {
        return new FillPosition("7", "<", false, Set.of("aa"), 0, Extensions.of(extension)).toProgress(List.of());
    }

    private static String base64(String id) {
        return Base64.getEncoder().encodeToString(id.getBytes(UTF_8));
    }
}
