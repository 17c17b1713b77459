using Google.Protobuf;

namespace Benchmarks;

enum WriteKind
{
    Create,
    Update,
    Delete,
}

/// <summary>An object as the API servers know it.</summary>
sealed class ModeledObject(ByteString key)
{
    public ByteString Key => key;

    public long ModRevision { get; set; }

    /// <summary>The last of the object's unfinished writes, or <c>null</c>.</summary>
    public Write? LastWrite { get; set; }
}

/// <summary>A write that is due.</summary>
/// <param name="due">The <see cref="System.Diagnostics.Stopwatch"/> timestamp from which its latency counts.</param>
sealed class Write(ModeledObject target, WriteKind kind, long due)
{
    public ModeledObject Target => target;
    public WriteKind Kind => kind;
    public long Due => due;

    /// <summary>The object's next write, which needs the revision of this one.</summary>
    public Write? Next { get; set; }

    /// <summary>The start of the response, which includes all revisions but may lack the end of a value.</summary>
    public byte[] Response { get; set; } = [];
}
