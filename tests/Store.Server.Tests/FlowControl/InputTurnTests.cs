using System.IO.Pipelines;
using Store.Net.Listeners;
using Store.Rpc.FlowControl;
using Xunit;

namespace Store.Server.Tests;

public sealed class InputTurnTests
{
    readonly FairLimiter turns = new(new FairLimits(Shared: 1, Total: 1), TimeProvider.System);
    readonly Pipe pipe = new(new PipeOptions(readerScheduler: PipeScheduler.Inline, useSynchronizationContext: false));

    static CancellationToken Token => TestContext.Current.CancellationToken;

    [Theory]
    [InlineData(1_000, false)]
    [InlineData(20_000, true)]
    public async Task A_connection_waits_for_its_turn_after_a_lot_of_input(int bytes, bool waits)
    {
        var input = new PacedReader(new Transport(pipe.Reader, pipe.Writer), turns, () =>
            Rpc.FlowControl.Client.Anonymous
        );
        var other = await AcquireAsync();
        await pipe.Writer.WriteAsync(new byte[bytes + 1], Token);
        input.AdvanceTo((await input.ReadAsync(Token)).Buffer.GetPosition(bytes));

        var read = input.ReadAsync(Token);
        Assert.Equal(waits, turns.Waiting > 0);
        other.Dispose();

        Assert.Equal(1, (await read).Buffer.Length);
    }

    [Fact]
    public async Task A_handshake_holds_its_turn_until_it_waits_for_the_client()
    {
        using var input = new HandshakeReader(new Transport(pipe.Reader, pipe.Writer), _ => true, AcquireAsync);
        var read = input.ReadAsync(Token);
        await pipe.Writer.WriteAsync(new byte[1], Token);
        input.AdvanceTo((await read).Buffer.End);

        var other = AcquireAsync();
        Assert.Equal(1, turns.Waiting);
        _ = input.ReadAsync(Token).AsTask();

        Assert.Equal(0, turns.Waiting);
        (await other).Dispose();
    }

    async ValueTask<IDisposable> AcquireAsync() => await turns.AcquireAsync(new("other"), cost: 1, Token);

    sealed record Transport(PipeReader Input, PipeWriter Output) : IDuplexPipe;
}
