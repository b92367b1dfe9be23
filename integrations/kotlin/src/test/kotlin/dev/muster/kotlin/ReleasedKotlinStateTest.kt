package dev.muster.kotlin

import dev.muster.sharding.DurableEntity
import dev.muster.sharding.Wire
import dev.muster.entityapi.codec.Cbor
import dev.muster.entityapi.codec.EncodedValue
import dev.muster.entityapi.protocol.TypeProtocol
import dev.muster.entityapi.protocol.UpcastRegistry
import java.util.HexFormat
import org.assertj.core.api.Assertions.assertThat
import org.junit.jupiter.api.Test

/** Reads a state that 439c92586 has encoded. The released stores in `runtime` cannot contain Kotlin classes. */
class ReleasedKotlinStateTest {
    class Profile : DurableEntity<Profile, Profile.State>(State("")) {
        data class State(val name: String, val plan: String? = "free", val note: String? = null)
    }

    @Wire("Profile")
    class ProfileWithName : DurableEntity<ProfileWithName, ProfileWithName.State>(State("")) {
        data class State(val name: String)
    }

    /** The encoding of `State("ann", plan = null)`, in which d94d55 is the tag on the null of `plan`. */
    private val stored =
        EncodedValue("Profile", Cbor(HexFormat.of().parseHex("bf646e616d6563616e6e64706c616ed94d55f6646e6f7465f6ff")))

    @Test
    fun a_stored_null_replaces_the_default() {
        val protocol = TypeProtocol(Profile::class.java, setOf(), UpcastRegistry())

        assertThat(protocol.decodeState(stored).valueEvenIfPartial()).isEqualTo(Profile.State("ann", plan = null))
    }

    @Test
    fun a_release_without_the_properties_counts_only_the_tagged_null_as_a_value() {
        val decoded = TypeProtocol(ProfileWithName::class.java, setOf(), UpcastRegistry()).decodeState(stored)

        val values = listOf("plan", "note").filter { name ->
            decoded.findIgnored { it.hasValue() && it.component().name() == name }.isPresent
        }

        assertThat(values).containsExactly("plan")
    }
}
