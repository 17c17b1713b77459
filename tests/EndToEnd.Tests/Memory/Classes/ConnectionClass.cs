using System.Net;
using Xunit;

namespace EndToEnd.Tests;

/// <summary>Connections of one client that stay open after one request.</summary>
sealed class ConnectionClass(MemberProcess member, IPAddress source)
    : MemoryClass(member, "connections", quickSteps: 3_000),
        IDisposable
{
    static readonly byte[] Request = "GET /version HTTP/1.1\r\nHost: store\r\n\r\n"u8.ToArray();

    readonly List<Stream> open = [];

    bool HasReachedLimit => Member.Log().Contains("connection limit reached", StringComparison.Ordinal);

    public override Task ReleaseAsync()
    {
        Dispose();
        return Task.CompletedTask;
    }

    public override async Task<bool> AcceptsAsync() =>
        await IsAnsweredAsync(await ConnectAsync()).WaitAsync(Wait.DefaultTimeout, Token);

    public void Dispose()
    {
        open.ForEach(connection => connection.Dispose());
        open.Clear();
    }

    protected override async Task<bool> TryStepAsync()
    {
        var answer = IsAnsweredAsync(await ConnectAsync());
        await Task.WhenAny(answer, Task.Delay(20, Token));
        await Wait.UntilAsync(() => answer.IsCompleted || HasReachedLimit);
        if (HasReachedLimit)
            return false;
        Assert.True(await answer, "The member closed a connection below its limit.");
        return true;
    }

    async Task<Stream> ConnectAsync()
    {
        open.Add(await GreedyClient.ConnectAsync(source, new IPEndPoint(IPAddress.Loopback, Member.ClientPort), Token));
        return open[^1];
    }

    static async Task<bool> IsAnsweredAsync(Stream connection)
    {
        await connection.WriteAsync(Request, Token);
        return await connection.ReadAsync(new byte[4096], Token) > 0;
    }
}
