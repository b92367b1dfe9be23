package dev.muster.kotlin

import dev.muster.sharding.DurableEntity
import dev.muster.sharding.Request
import dev.muster.sharding.Wire
import dev.muster.entityapi.codec.InitialValues
import dev.muster.entityapi.codec.ReleaseMismatchException
import dev.muster.entityapi.codec.TypeCodec
import dev.muster.entityapi.protocol.RolloutGuard
import dev.muster.entityapi.protocol.TypeProtocol
import dev.muster.entityapi.protocol.UpcastRegistry
import org.assertj.core.api.Assertions.assertThat
import org.assertj.core.api.Assertions.assertThatThrownBy
import org.junit.jupiter.api.Test
import java.time.Instant
import java.time.LocalDate
import java.util.UUID

/** The new release adds properties with defaults, so that null and false are values in them. */
class KotlinDefaultsRolloutTest {
    @Wire("Profile")
    class Old : DurableEntity<Old, Old.State>(State("", 0)) {
        data class State(val name: String, val visits: Int)

        data class Put(val name: String) : Request<Old, Unit>

        init {
            on(Put::class.java) { reply(Unit) }
        }
    }

    @Wire("Profile")
    class New : DurableEntity<New, New.State>(State("", 0)) {
        data class State(
            val name: String,
            val visits: Int,
            val plan: String? = "free",
            val newsletter: Boolean = true,
            val note: String? = null,
        )

        data class Put(val name: String, val limit: Int? = 0, val note: String? = null) : Request<New, Unit>

        init {
            on(Put::class.java) { reply(Unit) }
        }
    }

    private val old = TypeProtocol(Old::class.java, setOf(Old.Put::class.java), UpcastRegistry())
    private val new = TypeProtocol(New::class.java, setOf(New.Put::class.java), UpcastRegistry())
    private val cleared = New.State("ann", 1, plan = null, newsletter = false)

    @Test
    fun an_old_node_refuses_a_request_whose_null_replaces_a_default() {
        assertThatThrownBy { old.decodeRequest(new.encodeSentRequest(New.Put("ann", limit = null))) }
            .isInstanceOf(ReleaseMismatchException::class.java)
    }

    @Test
    fun an_old_node_accepts_a_request_whose_null_is_the_default() {
        assertThat(old.decodeRequest(new.encodeSentRequest(New.Put("ann")))).isEqualTo(Old.Put("ann"))
    }

    @Test
    fun an_old_node_refuses_a_state_whose_null_replaces_a_default() {
        val guard = RolloutGuard().apply { update(null, true) }

        val stored = old.decodeState(new.encodeState(New.State("ann", 1, plan = null)))

        assertThat(guard.unreadValues().find(old, "p", stored).map { it.name() }).contains("plan")
    }

    @Test
    fun an_old_reader_counts_only_a_replaced_default_as_a_value() {
        val decoded = old.decodeState(new.encodeState(cleared))

        val values = listOf("plan", "newsletter", "note").filter { name ->
            decoded.findIgnored { it.hasValue() && it.component().name() == name }.isPresent
        }

        assertThat(values).containsExactly("plan", "newsletter")
    }

    data class Bare(val name: String)

    data class Tagged(
        val name: String,
        val tags: List<String>,
        val aliases: List<String>?,
        val limits: Map<String, Int> = emptyMap(),
        val roles: Set<String> = setOf("reader"),
    )

    @JvmRecord
    data class TaggedRecord(val name: String, val tags: List<String>, val aliases: List<String>?)

    @Test
    fun a_missing_collection_is_empty_unless_it_is_nullable_or_has_a_default() {
        val stored = TypeCodec.of(Bare::class.java).encode(Bare("ann"))

        assertThat(TypeCodec.of(Tagged::class.java).decode(stored)).isEqualTo(Tagged("ann", emptyList(), null))
        assertThat(TypeCodec.of(TaggedRecord::class.java).decode(stored)).isEqualTo(TaggedRecord("ann", emptyList(), null))
    }

    @Test
    fun an_empty_collection_is_a_value_only_if_a_missing_one_would_differ() {
        val empty = Tagged("ann", emptyList(), emptyList(), emptyMap(), emptySet())

        val decoded = TypeCodec.of(Bare::class.java).read("", TypeCodec.of(Tagged::class.java).encodeForStorage(empty))

        assertThat(decoded.ignored().filter { it.hasValue() }.map { it.component().name() })
            .containsExactly("aliases", "roles")
    }

    data class Visit(
        val name: String,
        val state: Old.State,
        val day: LocalDate,
        val seen: Instant = Instant.now(),
        val token: UUID = UUID.randomUUID(),
        val title: String = name + "!",
        val since: Instant = Instant.EPOCH,
    )

    @Test
    fun a_default_that_depends_on_the_clock_or_on_chance_is_changing() {
        val changing = listOf("seen", "token", "title", "since").filter { InitialValues.isChanging(Visit::class.java, it) }

        assertThat(changing).containsExactly("seen", "token")
    }
}
