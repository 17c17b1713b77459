using System.IO.Pipelines;
using Google.Protobuf;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Http;
using Store.Api.Kv;
using Store.Node.Memory;
using Store.Protocol.Etcdserverpb;
using Store.Rpc.Calls;
using Store.Rpc.FlowControl;
using Store.Startup;
using Store.State;
using Store.State.Views;
using Xunit;

namespace Store.Server.Tests;

public sealed class RangePageWriterTests
{
    const int Keys = 150;

    readonly FlowController flow = new(new(), MemoryBudget.Default, 1 << 20, TimeProvider.System);

    [Theory]
    [InlineData(0, 448)]
    [InlineData(25, 56)]
    public async Task The_pages_of_a_range_grow_only_while_memory_is_spare(int usedMiB, int pageKiB)
    {
        await using var cluster = await NodeCluster.StartAsync(0, spare: 1);
        await using var member = await LoopUnderTest.StartAsync(cluster.Options(0, [0]), TimeProvider.System);
        var clients = new ClientRegistry(flow.Scheduler, new(100 << 20), TimeProvider.System);
        using var connection = new ClientConnection(new DefaultConnectionContext(), clients);
        var http = new DefaultHttpContext();
        http.Features.Set(connection);
        var call = new RpcCall(http, MethodRows.Table.Find("/etcdserverpb.KV/Range")!);
        var service = new KvService(ClientApi.OptionsOf(member.Options), member.Identity, member.Loop, flow);
        for (var key = 0; key < Keys; key++)
            await service.PutAsync(
                new() { Key = Text($"k{key}"), Value = ByteString.CopyFrom(new byte[10_000]) },
                call
            );
        connection.Memory.Add(usedMiB << 20);

        var pages = await ReadPagesAsync(member, call, new() { Key = Text("k"), RangeEnd = Text("l") });

        Assert.InRange(pages.Max(page => page.CalculateSize()) >> 10, pageKiB, pageKiB + 11);
        Assert.Equal(Keys, pages.Sum(page => page.Kvs.Count));
    }

    static ByteString Text(string text) => ByteString.CopyFromUtf8(text);

    /// <summary>The pipe stops the writer at each flush until the page has been read.</summary>
    async Task<List<RangeResponse>> ReadPagesAsync(LoopUnderTest member, RpcCall call, RangeRequest request)
    {
        using var view = await flow.PinnedViews.PinAsync(member.Loop, call.Http, request);
        Assert.Equal(StoreError.None, RangeRows.Begin(view, request, long.MaxValue, out var rows));
        using var writer = new RangePageWriter(call, flow);
        var pipe = new Pipe(new(pauseWriterThreshold: 1, resumeWriterThreshold: 1));
        var writing = WriteAsync();
        List<RangeResponse> pages = [];
        while (await pipe.Reader.ReadAsync(TestContext.Current.CancellationToken) is { Buffer.IsEmpty: false } read)
        {
            pages.Add(RangeResponse.Parser.ParseFrom(read.Buffer));
            pipe.Reader.AdvanceTo(read.Buffer.End);
        }
        await writing;
        return pages;

        async Task WriteAsync()
        {
            try
            {
                Assert.True(await writer.WriteAsync(rows!, pipe.Writer, flow.SendTimeout));
            }
            finally
            {
                await pipe.Writer.CompleteAsync();
            }
        }
    }
}
