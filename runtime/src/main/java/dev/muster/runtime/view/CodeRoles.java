package dev.muster.runtime.view;

import dev.muster.membership.swim.MembershipView;
import java.util.Collection;
import java.util.List;
import java.util.stream.Stream;

/** A member with views advertises its {@link CodeHash} as a role. */
final class CodeRoles {
    private static final String PREFIX = MembershipView.INTERNAL_ROLE_PREFIX + "code:";

    private CodeRoles() {}

    /** Returns the role of this node, or none if it has no views. */
    static List<String> of(Collection<ViewDefinition<?>> views) {
        List<Class<?>> classes = views.stream()
                .flatMap(view -> Stream.of(view.entityClass(), view.functionClass()))
                .toList();
        return classes.isEmpty() ? List.of() : List.of(PREFIX + CodeHash.of(classes));
    }

    static String codeIn(Collection<String> roles) {
        return roles.stream()
                .filter(role -> role.startsWith(PREFIX))
                .map(role -> role.substring(PREFIX.length()))
                .findFirst()
                .orElse(FillPosition.UNKNOWN_CODE);
    }
}
