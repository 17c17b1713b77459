using System.IO.Pipelines;

namespace Store.Node.Peers;

/// <summary>
/// Wraps a connection that Kestrel accepted in a stream. Like the stream of an outgoing connection, it throws
/// <see cref="IOException"/> once the connection is closed. Kestrel's pipes instead report a cancellation or silently
/// discard writes.
/// </summary>
sealed class AcceptedStream(IDuplexPipe transport) : Stream
{
    readonly TaskCompletionSource disposed = new(TaskCreationOptions.RunContinuationsAsynchronously);

    /// <summary>
    /// A task that completes when the stream is disposed. The request handler must keep the connection open until then,
    /// and abort it afterward.
    /// </summary>
    public Task Disposed => disposed.Task;

    public override bool CanRead => true;

    public override bool CanWrite => true;

    public override bool CanSeek => false;

    public override long Length => throw new NotSupportedException();

    public override long Position
    {
        get => throw new NotSupportedException();
        set => throw new NotSupportedException();
    }

    public override async ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellationToken = default)
    {
        try
        {
            return await transport.Input.AsStream(leaveOpen: true).ReadAsync(buffer, cancellationToken);
        }
        catch (Exception e) when (IsClosure(e, cancellationToken))
        {
            throw Closed(e);
        }
    }

    public override async ValueTask WriteAsync(
        ReadOnlyMemory<byte> buffer,
        CancellationToken cancellationToken = default
    )
    {
        try
        {
            if (Disposed.IsCompleted || (await transport.Output.WriteAsync(buffer, cancellationToken)).IsCompleted)
                throw Closed(null);
        }
        catch (Exception e) when (IsClosure(e, cancellationToken))
        {
            throw Closed(e);
        }
    }

    public override void Flush() { }

    public override int Read(byte[] buffer, int offset, int count) => throw new NotSupportedException();

    public override void Write(byte[] buffer, int offset, int count) => throw new NotSupportedException();

    public override long Seek(long offset, SeekOrigin origin) => throw new NotSupportedException();

    public override void SetLength(long value) => throw new NotSupportedException();

    protected override void Dispose(bool disposing)
    {
        disposed.TrySetResult();
        base.Dispose(disposing);
    }

    static bool IsClosure(Exception exception, CancellationToken own) =>
        exception is InvalidOperationException
        || (exception is OperationCanceledException && !own.IsCancellationRequested);

    static IOException Closed(Exception? cause) => new("the connection is closed", cause);
}
