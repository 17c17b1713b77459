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
    public async Task An_unreadable_response_does_not_block_later_events()
    {
        var server = new ScriptedServer().Then(HttpStatusCode.OK, "<html>Please log in</html>");
        var events = new EventRecorder(server.Api, "test", new FakeTimeProvider(), NullLogger.Instance);
        var subject = new V1Pod
        {
            Metadata = new V1ObjectMeta
            {
                Name = "a",
                NamespaceProperty = "shop",
                Uid = "1",
            },
        };
        events.Normal(subject, "First", "one");
        events.Normal(subject, "Second", "two");
        using var stop = CancellationTokenSource.CreateLinkedTokenSource(TestContext.Current.CancellationToken);
        var running = events.RunAsync(stop.Token);
        await Wait.UntilAsync(() => running.IsCompleted || server.Requests.Count == 2);
        Assert.False(running.IsCompleted);
        await stop.CancelAsync();
        await running;
    }

    /// <summary>A tenant can keep changing an object so that it has a different error each time.</summary>
    [Fact]
    public void Memory_stays_bounded_when_every_event_has_a_different_message()
    {
        var events = new EventRecorder(new ScriptedServer().Api, "test", new FakeTimeProvider(), NullLogger.Instance);
        var subject = new V1Pod
        {
            Metadata = new V1ObjectMeta { Name = "a", Uid = "1" },
        };
        for (var number = 0; number < 5000; number++)
            events.Warning(subject, "InvalidSpec", $"{number}");
        Assert.InRange(events.TrackedCount, 1, 4096);
    }

    [Fact]
    public async Task A_flood_of_events_in_one_namespace_does_not_displace_events_in_another()
    {
        var server = new ScriptedServer();
        for (var number = 0; number < 200; number++)
            server.Then(HttpStatusCode.Conflict, "{}");
        var events = new EventRecorder(server.Api, "test", new FakeTimeProvider(), NullLogger.Instance);
        static V1Pod PodIn(string namespaceName) =>
            new()
            {
                Metadata = new V1ObjectMeta
                {
                    Name = "a",
                    NamespaceProperty = namespaceName,
                    Uid = namespaceName,
                },
            };
        events.Normal(PodIn("shop"), "First", "before");
        for (var number = 0; number < 5000; number++)
            events.Warning(PodIn("loud"), "InvalidSpec", $"{number}");
        events.Normal(PodIn("shop"), "Second", "after");
        using var stop = CancellationTokenSource.CreateLinkedTokenSource(TestContext.Current.CancellationToken);
        var running = events.RunAsync(stop.Token);
        await Wait.UntilAsync(() =>
            server.Requests.Count(request => request.Contains("/namespaces/shop/", StringComparison.Ordinal)) == 2
        );
        await stop.CancelAsync();
        await running;
    }

    /// <summary>A segment of a Kubernetes name must not end with a hyphen.</summary>
    [Fact]
    public void An_object_with_a_name_of_maximum_length_gets_a_valid_event_name()
    {
        var prefix = new string('a', 219);
        var name = EventRecorder.NameFor($"{prefix}-{new string('b', 33)}");
        Assert.StartsWith($"{prefix}.", name, StringComparison.Ordinal);
        Assert.InRange(name.Length, 1, 253);
    }
}
