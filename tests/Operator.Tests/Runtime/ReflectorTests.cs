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
    public async Task The_reflector_lists_and_then_watches()
    {
        var server = new ScriptedServer()
            .Then(HttpStatusCode.OK, List(10, Pod("a", 5)))
            .Then(HttpStatusCode.OK, Line("ADDED", Pod("b", 11)) + Line("DELETED", Pod("a", 12)));
        await RunUntil(server, () =>
            store.Get(new ObjectKey("shop", "b")) is not null && store.Get(new ObjectKey("shop", "a")) is null
        );
        Assert.Equal(3, changes);
        Assert.Contains("resourceVersion=10", server.Requests[1], StringComparison.Ordinal);
        Assert.Contains("allowWatchBookmarks=true", server.Requests[1], StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_closed_watch_resumes_from_its_last_bookmark()
    {
        var server = new ScriptedServer()
            .Then(HttpStatusCode.OK, List(10))
            .Then(HttpStatusCode.OK, Line("BOOKMARK", """{"metadata":{"resourceVersion":"77"}}"""));
        await RunUntil(server, () => server.Requests.Count == 3);
        Assert.Contains("resourceVersion=77", server.Requests[2], StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task An_expired_resource_version_causes_a_relist(bool inStream)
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
    public async Task The_reflector_recovers_when_a_watched_namespace_is_deleted_and_recreated()
    {
        const string Forbidden =
            """{"kind":"Status","status":"Failure","reason":"Forbidden","message":"access denied","code":403}""";
        var server = new ScriptedServer()
            .Then(HttpStatusCode.Forbidden, Forbidden)
            .Then(HttpStatusCode.Forbidden, Forbidden)
            .Then(HttpStatusCode.OK, List(90, Pod("b", 80)));
        var rejected = false;
        await RunUntil(server, () =>
        {
            rejected |= reflector is { AccessError: not null, Synced.IsCompletedSuccessfully: true };
            time.Advance(TimeSpan.FromSeconds(30));
            return store.Get(new ObjectKey("shop", "b")) is not null;
        });
        Assert.True(rejected);
        Assert.Null(reflector!.AccessError);
    }

    [Fact]
    public async Task An_idle_watch_is_reopened()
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
            return server.Requests.Count == 3;
        });
        Assert.Contains("watch=true", server.Requests[2], StringComparison.Ordinal);
    }

    /// <summary>
    /// Three consecutive watches open immediately but deliver no events. The server is healthy, so restarting the
    /// operator would not help.
    /// </summary>
    [Fact]
    public async Task A_resource_kind_without_changes_is_not_reported_as_unhealthy()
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
            return server.Requests.Count == 5;
        });
        Assert.True(reflector!.IdleTime < 3 * Reflector<V1Pod>.IdleTimeout, $"{reflector.IdleTime}");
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

    /// <summary>
    /// Each object is within the size limit, but together the objects would exhaust the operator's memory.
    /// </summary>
    [Fact]
    public async Task A_namespace_over_its_quota_is_cached_partially_and_relisted_when_space_is_freed()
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
                Assert.True(store.UnreadableAt(new ObjectKey("shop", "c"))!.OverQuota);
                return ScriptedServer.Respond(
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
    public async Task A_failed_list_is_retried()
    {
        var server = new ScriptedServer()
            .Then(HttpStatusCode.InternalServerError, "down")
            .Then(_ => throw new HttpRequestException("connection refused"))
            .Then(HttpStatusCode.OK, List(10, Pod("a", 5)));
        await RunUntil(server, () =>
        {
            time.Advance(TimeSpan.FromSeconds(1));
            return store.Count == 1;
        });
    }

    async Task RunUntil(ScriptedServer server, Func<bool> done, CacheQuota? quota = null)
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
            quota
        );
        var running = reflector.RunAsync(stop.Token);
        await Wait.UntilAsync(done);
        await stop.CancelAsync();
        await running;
    }

    static string Pod(string name, int version) =>
        $$$"""{"metadata":{"name":"{{{name}}}","namespace":"shop","resourceVersion":"{{{version}}}"}}""";

    static string List(int version, params string[] items) =>
        $$$"""{"metadata":{"resourceVersion":"{{{version}}}"},"items":[{{{string.Join(',', items)}}}]}""";

    static string Line(string type, string item) => $$$"""{"type":"{{{type}}}","object":{{{item}}}}""" + "\n";
}
