using System.Reflection;
using Microsoft.AspNetCore.Http;
using Store.Node.Loop;
using Store.Rpc.FlowControl;
using Store.State.Views;
using Xunit;

namespace Store.Server.Tests;

public sealed class UnpublishedViewTests
{
    [Fact]
    public async Task A_streamed_read_shows_no_revision_before_the_member_has_published_it()
    {
        var machine = new Machine();
        var node = DispatchProxy.Create<INode, ViewOnlyNode>();
        var publisher = (ViewOnlyNode)node;
        publisher.Published = machine.View;
        machine.Put("key");

        var pinning = new PinnedViewLimit(long.MaxValue).PinAsync(node, new DefaultHttpContext()).AsTask();

        Assert.False(pinning.IsCompleted);
        publisher.Published = machine.View;
        using var pinned = await pinning;
        Assert.Equal(machine.View.Revision, pinned.View.Revision);
    }
}

/// <summary>A node whose view a test publishes. A real loop does not pause before it publishes.</summary>
public class ViewOnlyNode : DispatchProxy
{
    internal StateView? Published { get; set; }

    protected override object? Invoke(MethodInfo? targetMethod, object?[]? args) =>
        targetMethod?.Name switch
        {
            $"get_{nameof(INode.View)}" => Published,
            nameof(INode.UnlockedViewAsync) => new ValueTask<StateView?>(Published),
            var name => throw new NotSupportedException(name),
        };
}
