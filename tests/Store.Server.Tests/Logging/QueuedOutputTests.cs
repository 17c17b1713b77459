using System.Text;
using Store.Telemetry.Logging;
using Store.Telemetry.Metrics;
using Xunit;

namespace Store.Server.Tests;

public sealed class QueuedOutputTests
{
    readonly Counter dropped = new();

    [Fact]
    public async Task A_blocked_output_drops_lines_and_reports_them_when_it_recovers()
    {
        using var output = new GatedOutput();
        using var queue = CreateQueue(output);
        queue.Write("first\n"u8);
        await output.Blocked.Task.WaitAsync(TestContext.Current.CancellationToken);
        for (var i = 0; i < 5; i++)
            queue.Write("line\n"u8);
        Assert.Equal(3, dropped.Value);

        output.Released.SetResult();
        await Wait.UntilAsync(
            () => output.Text == "first\nline\nline\ndropped 3\n",
            description: "the dropped lines are reported"
        );
    }

    [Fact]
    public void Disposing_the_queue_flushes_the_remaining_lines()
    {
        using var output = new GatedOutput();
        output.Released.SetResult();
        using (var queue = CreateQueue(output))
            queue.Write("last\n"u8);
        Assert.Equal("last\n", output.Text);
    }

    QueuedOutput CreateQueue(LogOutput output) =>
        new(output, maxBytes: 10, dropped, count => Encoding.UTF8.GetBytes($"dropped {count}\n"));

    sealed class GatedOutput : LogOutput
    {
        public TaskCompletionSource Blocked { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

        public TaskCompletionSource Released { get; } = new();

        public string Text { get; private set; } = "";

        public override void Write(ReadOnlySpan<byte> line)
        {
            Blocked.TrySetResult();
            Released.Task.Wait();
            Text += Encoding.UTF8.GetString(line);
        }

        public override void Dispose() { }
    }
}
