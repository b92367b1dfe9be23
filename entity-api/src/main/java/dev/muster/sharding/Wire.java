package dev.muster.sharding;

import java.lang.annotation.Documented;
import java.lang.annotation.ElementType;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;

/**
 * Sets the stable name and the version under which a type is sent and stored. Without this annotation, a type has its
 * simple class name and version 1.
 *
 * <p>When you rename a class whose instances are already stored or are sent by running nodes, specify its old name
 * here. When you change an event or a state so that the old data cannot be read as the new type, raise the version and
 * register an {@linkplain EventSourcedEntity#upcast upcast}.
 *
 * <pre>{@code
 * @Wire("Joined") record MemberJoined(@Wire("mail") String email) {}
 * }</pre>
 *
 * <p>On a record component, the annotation sets the name of that component, so the example reads {@code email} from
 * data that was stored as {@code mail}. A component has no version. In Kotlin, annotate the property in the primary
 * constructor. The annotation has no effect on other parameters.
 */
@Documented
@Retention(RetentionPolicy.RUNTIME)
@Target({ElementType.TYPE, ElementType.RECORD_COMPONENT, ElementType.PARAMETER})
public @interface Wire {
    /**
     * Returns the wire name, which consists of up to 100 letters, digits and the characters {@code _ $ . -}. It must be
     * unique among the requests of an entity type, or among its events. The default is the simple class name, or the
     * name of the record component.
     */
    String value() default "";

    /**
     * Returns the version of an event, state or request, which is 1 or higher. The default is 1. See
     * {@link EventSourcedEntity#upcast} for events and {@link Entity#upcastRequest} for requests.
     */
    int version() default 1;

    /**
     * Returns the wire names of former components of this record whose stored values are to be ignored. A release that
     * removes a stored component does not start without this declaration. It also gives up the values that a withdrawn
     * release has stored. The default is none. It has no effect on a component.
     *
     * <pre>{@code
     * @Wire(dropped = "note") record Deposited(long cents, Instant at) {}
     * }</pre>
     */
    String[] dropped() default {};

    /**
     * Returns the wire names of components of this record that an earlier release may ignore, and lose when it stores
     * the state again. An entity with a value in any other component runs only on a release that has that component.
     * This also applies to cells, topics and replicated data. The default is none. It has no effect on a component.
     *
     * <pre>{@code
     * @Wire(expendable = "note") record Deposited(long cents, String note) {}
     * }</pre>
     */
    String[] expendable() default {};
}
