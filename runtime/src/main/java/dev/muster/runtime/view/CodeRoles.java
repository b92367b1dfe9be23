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

    /**
     * Returns a code that stands for the settings, resources and whatever else a function may read on the members that
     * declare a view. These cannot be hashed, but changing them replaces all members, and so the oldest one. The last
     * change of the oldest member in a rolling restart comes when no former member is left, in whichever order they go.
     * Waiting for all members of the previous scan would miss that, if the scan began during the restart.
     */
    static String settingsOf(long oldestMemberUid) {
        return "settings of " + oldestMemberUid;
    }

    static String codeIn(Collection<String> roles) {
        return roles.stream()
                .filter(role -> role.startsWith(PREFIX))
                .map(role -> role.substring(PREFIX.length()))
                .findFirst()
                .orElse(FillPosition.UNKNOWN_CODE);
    }
}
