using System.IO.Pipelines;
using System.Net;
using k8s.Models;
using Microsoft.Extensions.Logging.Abstractions;
using Microsoft.Extensions.Time.Testing;
using Operator.Controller.Informers;
using Operator.Controller.KubernetesApi;
using Xunit;

namespace Operator.Tests;

public sealed class ReflectorTests
{
    readonly ObjectCache<V1Pod> store = new(pod => new ObjectKey(pod.Metadata.NamespaceProperty, "orders"));
    readonly FakeTimeProvider time = new();
    int changes;
    Reflector<V1Pod>? reflector;

    [Fact]
    public async Task Lists_then_follows()
    {
        var server = new ScriptedServer()
            .Then(HttpStatusCode.OK, List(10, Pod("a", 5)))
            .Then(HttpStatusCode.OK, Line("ADDED", Pod("b", 11)) + Line("DELETED", Pod("a", 12)));
        await RunUntil(server, () =>
            store.Get(new ObjectKey("shop", "b")) is not null && store.Get(new ObjectKey("shop", "a")) is null
        );
        Assert.Equal(3, changes);
        Assert.Contains("resourceVersion=10", server.Seen[1], StringComparison.Ordinal);
        Assert.Contains("allowWatchBookmarks=true", server.Seen[1], StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_watch_that_ends_goes_on_from_its_last_bookmark()
    {
        var server = new ScriptedServer()
            .Then(HttpStatusCode.OK, List(10))
            .Then(HttpStatusCode.OK, Line("BOOKMARK", """{"metadata":{"resourceVersion":"77"}}"""));
        await RunUntil(server, () => server.Seen.Count == 3);
        Assert.Contains("resourceVersion=77", server.Seen[2], StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task A_version_that_the_server_has_forgotten_means_listing_again(bool inStream)
    {
        const string Gone =
            """{"kind":"Status","status":"Failure","reason":"Expired","message":"too old","code":410}""";
        var server = new ScriptedServer()
            .Then(HttpStatusCode.OK, List(10, Pod("a", 5)))
            .Then(inStream ? HttpStatusCode.OK : HttpStatusCode.Gone, inStream ? Line("ERROR", Gone) : Gone)
            .Then(HttpStatusCode.OK, List(90, Pod("b", 80)));
        await RunUntil(server, () => store.Get(new ObjectKey("shop", "b")) is not null);
        Assert.Null(store.Get(new ObjectKey("shop", "a")));
    }

    [Fact]
    public async Task A_namespace_that_is_watched_by_name_is_deleted_and_comes_back_and_the_operator_goes_on()
    {
        const string Forbidden =
            """{"kind":"Status","status":"Failure","reason":"Forbidden","message":"no rights","code":403}""";
        var server = new ScriptedServer()
            .Then(HttpStatusCode.Forbidden, Forbidden)
            .Then(HttpStatusCode.Forbidden, Forbidden)
            .Then(HttpStatusCode.OK, List(90, Pod("b", 80)));
        var refused = false;
        await RunUntil(server, () =>
        {
            refused |= reflector is { Refusal: not null, Synced.IsCompletedSuccessfully: true };
            time.Advance(TimeSpan.FromSeconds(30));
            return store.Get(new ObjectKey("shop", "b")) is not null;
        });
        Assert.True(refused);
        Assert.Null(reflector!.Refusal);
    }

    [Fact]
    public async Task A_silent_watch_is_given_up()
    {
        var pipe = new Pipe();
        var server = new ScriptedServer()
            .Then(HttpStatusCode.OK, List(10))
            .Then(_ => new HttpResponseMessage(HttpStatusCode.OK)
            {
                Content = new StreamContent(pipe.Reader.AsStream()),
            });
        await RunUntil(server, () =>
        {
            time.Advance(TimeSpan.FromSeconds(30));
            return server.Seen.Count == 3;
        });
        Assert.Contains("watch=true", server.Seen[2], StringComparison.Ordinal);
    }

    /// <summary>Three silent watches in a row, each opened at once: the server lives, and restarting the operator would
    /// not make it say more.</summary>
    [Fact]
    public async Task A_kind_that_nobody_writes_is_no_sickness()
    {
        var server = new ScriptedServer().Then(HttpStatusCode.OK, List(10));
        for (var watch = 0; watch < 3; watch++)
            server.Then(_ => new HttpResponseMessage(HttpStatusCode.OK)
            {
                Content = new StreamContent(new Pipe().Reader.AsStream()),
            });
        await RunUntil(server, () =>
        {
            time.Advance(TimeSpan.FromSeconds(10));
            return server.Seen.Count == 5;
        });
        Assert.True(reflector!.Silence < 3 * Reflector<V1Pod>.IdleTimeout, $"{reflector.Silence}");
    }

    [Fact]
    public async Task One_unreadable_object_does_not_hide_the_others()
    {
        var server = new ScriptedServer()
            .Then(
                HttpStatusCode.OK,
                List(10, """{"metadata":{"name":"odd","namespace":"shop"},"spec":7}""", Pod("a", 5))
            )
            .Then(
                HttpStatusCode.OK,
                Line("ADDED", """{"metadata":{"name":"odd","resourceVersion":"11"},"spec":7}""")
                    + Line("ADDED", Pod("b", 12))
            );
        await RunUntil(server, () => store.Count == 2);
    }

    /// <summary>Each object is small enough; all together they would end the operator for everybody.</summary>
    [Fact]
    public async Task Of_a_namespace_without_end_a_part_is_kept_and_more_when_there_is_room()
    {
        static string Large(string name, int version, string @namespace = "shop") =>
            $$$"""{"metadata":{"name":"{{{name}}}","namespace":"{{{@namespace}}}","resourceVersion":"{{{version}}}","""
            + $$$""" "annotations":{"a":"{{{new string('a', 40 << 10)}}}"} } }""";
        var (kept, other) = ("", Large("d", 4, "other"));
        var server = new ScriptedServer()
            .Then(HttpStatusCode.OK, List(10, Large("a", 1), Large("b", 2), Large("c", 3), other))
            .Then(_ =>
            {
                kept = string.Concat(store.All.Select(pod => pod.Metadata.Name).Order(StringComparer.Ordinal));
                Assert.Contains(
                    "delete some",
                    store.UnreadableAt(new ObjectKey("shop", "c"))!.Why,
                    StringComparison.Ordinal
                );
                return ScriptedServer.Answer(
                    HttpStatusCode.OK,
                    Line("ADDED", Large("e", 11)) + Line("DELETED", Large("a", 12)) + Line("DELETED", Large("e", 13))
                );
            })
            .Then(HttpStatusCode.OK, List(20, Large("b", 2), Large("c", 3), other));
        await RunUntil(server, () => store.Get(new ObjectKey("shop", "c")) is not null, new CacheQuota(100 << 10));
        Assert.Equal("abd", kept);
        Assert.Equal((3, false), (store.Count, store.OverQuota));
    }

    [Fact]
    public async Task A_server_that_refuses_is_asked_again()
    {
        var server = new ScriptedServer()
            .Then(HttpStatusCode.InternalServerError, "down")
            .Then(_ => throw new HttpRequestException("refused"))
            .Then(HttpStatusCode.OK, List(10, Pod("a", 5)));
        await RunUntil(server, () =>
        {
            time.Advance(TimeSpan.FromSeconds(1));
            return store.Count == 1;
        });
    }

    async Task RunUntil(ScriptedServer server, Func<bool> done, CacheQuota? room = null)
    {
        using var stop = CancellationTokenSource.CreateLinkedTokenSource(TestContext.Current.CancellationToken);
        reflector = new Reflector<V1Pod>(
            server.Api,
            "shop",
            null,
            store,
            _ => Interlocked.Increment(ref changes),
            time,
            NullLogger.Instance,
            room
        );
        var running = reflector.RunAsync(stop.Token);
        await Eventually.True(done);
        await stop.CancelAsync();
        await running;
    }

    static string Pod(string name, int version) =>
        $$$"""{"metadata":{"name":"{{{name}}}","namespace":"shop","resourceVersion":"{{{version}}}"}}""";

    static string List(int version, params string[] items) =>
        $$$"""{"metadata":{"resourceVersion":"{{{version}}}"},"items":[{{{string.Join(',', items)}}}]}""";

    static string Line(string type, string item) => $$$"""{"type":"{{{type}}}","object":{{{item}}}}""" + "\n";
}
