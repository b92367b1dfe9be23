package dev.muster.docs;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import org.junit.jupiter.api.Test;

class TypesPageTest {
    @Test
    void lists_exactly_the_types_of_the_api_under_their_packages() {
        List<String> listed = ApiTypes.listedUnder("Package");

        assertThat(ApiTypes.ALL.stream().filter(type -> !listed.contains(type)))
                .as("types that docs/reference/types.md lacks")
                .isEmpty();
        assertThat(listed.stream().filter(type -> !ApiTypes.ALL.contains(type)))
                .as("types in docs/reference/types.md that no api.txt lists")
                .isEmpty();
    }
}
