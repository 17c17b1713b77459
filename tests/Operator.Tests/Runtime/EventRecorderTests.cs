using System.Net;
using k8s.Models;
using Microsoft.Extensions.Logging.Abstractions;
using Microsoft.Extensions.Time.Testing;
using Operator.Controller.KubernetesApi;
using Xunit;

namespace Operator.Tests;

public sealed class EventRecorderTests
{
    [Fact]
    public async Task An_answer_that_cannot_be_read_keeps_no_later_event_from_being_sent()
    {
        var server = new ScriptedServer().Then(HttpStatusCode.OK, "<html>Please log in</html>");
        var events = new EventRecorder(server.Api, "test", new FakeTimeProvider(), NullLogger.Instance);
        var about = new V1Pod
        {
            Metadata = new V1ObjectMeta
            {
                Name = "a",
                NamespaceProperty = "shop",
                Uid = "1",
            },
        };
        events.Normal(about, "First", "one");
        events.Normal(about, "Second", "two");
        using var stop = CancellationTokenSource.CreateLinkedTokenSource(TestContext.Current.CancellationToken);
        var running = events.RunAsync(stop.Token);
        await Eventually.True(() => running.IsCompleted || server.Seen.Count == 2);
        Assert.False(running.IsCompleted);
        await stop.CancelAsync();
        await running;
    }

    /// <summary>A tenant changes his objects without end, and each time something else is wrong with them.</summary>
    [Fact]
    public void Ever_new_words_fill_no_memory()
    {
        var events = new EventRecorder(new ScriptedServer().Api, "test", new FakeTimeProvider(), NullLogger.Instance);
        var about = new V1Pod
        {
            Metadata = new V1ObjectMeta { Name = "a", Uid = "1" },
        };
        for (var number = 0; number < 5000; number++)
            events.Warning(about, "InvalidSpec", $"{number}");
        Assert.InRange(events.Remembered, 1, 4096);
    }

    [Fact]
    public async Task A_flood_of_one_namespace_pushes_out_no_event_of_another()
    {
        var server = new ScriptedServer();
        for (var number = 0; number < 200; number++)
            server.Then(HttpStatusCode.Conflict, "{}");
        var events = new EventRecorder(server.Api, "test", new FakeTimeProvider(), NullLogger.Instance);
        static V1Pod In(string place) =>
            new()
            {
                Metadata = new V1ObjectMeta
                {
                    Name = "a",
                    NamespaceProperty = place,
                    Uid = place,
                },
            };
        events.Normal(In("shop"), "First", "before");
        for (var number = 0; number < 5000; number++)
            events.Warning(In("loud"), "InvalidSpec", $"{number}");
        events.Normal(In("shop"), "Second", "after");
        using var stop = CancellationTokenSource.CreateLinkedTokenSource(TestContext.Current.CancellationToken);
        var running = events.RunAsync(stop.Token);
        await Eventually.True(() =>
            server.Seen.Count(request => request.Contains("/namespaces/shop/", StringComparison.Ordinal)) == 2
        );
        await stop.CancelAsync();
        await running;
    }

    /// <summary>No part of a name ends with a hyphen.</summary>
    [Fact]
    public void An_object_with_the_longest_name_gets_events()
    {
        var begins = new string('a', 219);
        var name = EventRecorder.NameFor($"{begins}-{new string('b', 33)}");
        Assert.StartsWith($"{begins}.", name, StringComparison.Ordinal);
        Assert.InRange(name.Length, 1, 253);
    }
}
