using System.Net;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Connections.Features;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http.Features;
using Microsoft.AspNetCore.Server.Kestrel.Core;
using Microsoft.Extensions.Time.Testing;
using Store.Net.Http2;
using Testing.Load;
using Xunit;

namespace Store.Server.Tests;

public sealed class LingeringCloseTests : IAsyncLifetime
{
    const int ResponseBytes = 60_000;

    readonly FakeTimeProvider time = new();
    readonly int port = Ports.Allocate();
    readonly TaskCompletionSource served = new(TaskCreationOptions.RunContinuationsAsynchronously);
    readonly TaskCompletionSource closed = new();
    WebApplication application = null!;
    RawConnection client = null!;

    static CancellationToken Token => TestContext.Current.CancellationToken;

    /// <summary>Sends one request, and waits until Kestrel has written the response and left the connection.</summary>
    public async ValueTask InitializeAsync()
    {
        var builder = WebApplication.CreateEmptyBuilder(new());
        builder.WebHost.UseKestrelCore().ConfigureKestrel(kestrel => kestrel.Listen(IPAddress.Loopback, port, Listen));
        application = builder.Build();
        application.Run(async http =>
        {
            http.Features.GetRequiredFeature<IConnectionLifetimeNotificationFeature>().RequestClose();
            await http.Response.Body.WriteAsync(new byte[ResponseBytes]);
        });
        await application.StartAsync(Token);
        client = await RawConnection.OpenHttp2Async(port, Token);
        const byte flags = RawConnection.EndHeaders | RawConnection.EndStream;
        await client.TrySendAsync(
            RawConnection.Frame(RawConnection.Headers, flags, 1, RawConnection.CallHeaders("/")),
            Token
        );
        await served.Task.WaitAsync(Token);
    }

    public async ValueTask DisposeAsync()
    {
        client.Dispose();
        await application.DisposeAsync();
    }

    [Fact]
    public async Task A_client_can_send_window_updates_until_it_has_read_the_last_response()
    {
        var update = RawConnection.Frame((byte)FrameType.WindowUpdate, 0, 0, [0, 0, 0, 1]);
        for (var i = 0; i < 1_000; i++)
            Assert.True(await client.TrySendAsync(update, Token), "the server has reset the connection");
        Assert.False(closed.Task.IsCompleted);

        client.Finish();

        Assert.InRange(await client.ReadToEndAsync(Token), ResponseBytes, ResponseBytes + 1_000);
    }

    [Fact]
    public Task A_silent_client_is_disconnected_after_the_timeout() =>
        Wait.UntilAsync(() =>
        {
            time.Advance(LingeringClose.Timeout);
            return closed.Task.IsCompleted;
        });

    [Fact]
    public Task A_client_that_keeps_sending_is_disconnected() =>
        Wait.UntilAsync(async () => !await client.TrySendAsync(new byte[1 << 20], Token));

    void Listen(ListenOptions listen)
    {
        listen.Protocols = HttpProtocols.Http2;
        SignalAfter(closed);
        LingeringClose.Use(listen, time, () => SignalAfter(served));

        void SignalAfter(TaskCompletionSource signal) =>
            listen.Use(next =>
                async connection =>
                {
                    await next(connection);
                    signal.SetResult();
                }
            );
    }
}
