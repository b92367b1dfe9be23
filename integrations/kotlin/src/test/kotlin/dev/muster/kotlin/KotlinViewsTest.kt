package dev.muster.kotlin

import dev.muster.runtime.ApplicationKit
import dev.muster.runtime.Node
import dev.muster.runtime.View
import dev.muster.runtime.ViewQuery
import dev.muster.runtime.web.Json
import dev.muster.samples.library.MemberId
import dev.muster.sharding.DurableEntity
import dev.muster.sharding.Request
import java.util.Optional
import org.assertj.core.api.Assertions.assertThat
import org.assertj.core.api.Assertions.assertThatIllegalArgumentException
import org.assertj.core.api.Assertions.assertThatThrownBy
import org.junit.jupiter.api.Test

class KotlinViewsTest {
    data class Row(val author: String, val year: Int, val isRare: Boolean = false, val shelf: String? = null)

    data class Loan(val member: MemberId) {
        val memberName: String
            get() = member.value
    }

    class Title : DurableEntity<Title, Row>(Row("", 0)) {
        data class Describe(val row: Row) : Request<Title, Unit>

        init {
            on(Describe::class.java) { save(it.row).thenReply {} }
        }
    }

    private val titles = View.ofState("titles", Title::class.java, Row::class.java) { _, row -> Optional.of(row) }

    private fun kitFor(view: View<Row>) =
        ApplicationKit.of(Node.named("titles").entity(Title::class.java, ::Title).view(view), 1)

    private fun start(view: View<Row>): ApplicationKit {
        val app = kitFor(view)
        mapOf(
                "emma" to Row("Austen", 1815, shelf = "A"),
                "persuasion" to Row("Austen", 1817, isRare = true, shelf = "A"),
                "middlemarch" to Row("Eliot", 1871),
            )
            .forEach { (id, row) -> app.entity(Title::class.java, id).await(Title.Describe(row)) }
        app.settle()
        return app
    }

    private fun ApplicationKit.idsOf(query: ViewQuery<*>) = await(query.page(10)).ids()

    @Test
    fun property_references_are_fields() {
        val view = titles.index(Row::author, Row::year).index(Row::isRare).index(Row::shelf)
        start(view).use { app ->
            val all = app.view(view)

            assertThat(app.idsOf(all.where(Row::author).`is`("Austen").descending(Row::year)))
                .containsExactly("persuasion", "emma")
            assertThat(app.idsOf(all.where(Row::isRare).`is`(true))).containsExactly("persuasion")
            assertThat(app.idsOf(all.where(Row::shelf).isAbsent)).containsExactly("middlemarch")
        }
    }

    @Test
    fun a_named_field_is_the_same_as_its_property() {
        val year = View.Field.named<Row, Int>("year")
        val view = titles.index(year)
        start(view).use { app ->
            assertThat(app.idsOf(app.view(view).where(year).above(1815).ascending(Row::year)))
                .containsExactly("persuasion", "middlemarch")
        }
    }

    @Test
    fun a_page_of_data_classes_is_written_as_json() {
        val view = titles.index(Row::author)
        start(view).use { app ->
            val page = app.await(app.view(view).where(Row::author).`is`("Eliot").page(1))

            assertThat(Json.of(page))
                .isEqualTo(
                    """{"rows":[{"id":"middlemarch","value":{"author":"Eliot","year":1871,"isRare":false,""" +
                        """"shelf":null}}],"next":null,"failedEntities":0}"""
                )
        }
    }

    @Test
    fun a_lambda_is_refused() {
        assertThatIllegalArgumentException()
            .isThrownBy { titles.index({ it.author.lowercase() }) }
            .withMessageContaining("not a lambda")
    }

    @Test
    fun a_lambda_that_captures_a_property_fails_instead_of_indexing_other_values() {
        val author = Row::author
        val view = titles.index({ author.get(it).lowercase() })

        kitFor(view).use { app ->
            app.entity(Title::class.java, "emma").await(Title.Describe(Row("Austen", 1815)))

            assertThatThrownBy { app.await(app.view(view).including("emma").count()) }
                .hasMessageContaining("not a lambda")
        }
    }

    @Test
    fun a_property_of_a_value_class_is_refused() {
        val loans = View.ofState("loans", Title::class.java, Loan::class.java) { _, _ -> Optional.empty() }

        assertThatIllegalArgumentException()
            .isThrownBy { loans.index(Loan::member) }
            .withMessageContaining("value class")
        loans.index(Loan::memberName)
    }
}
