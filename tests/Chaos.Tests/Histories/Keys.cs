using Google.Protobuf;

namespace Chaos.Tests;

/// <summary>The keys that start with a prefix, in the form that the etcd API uses.</summary>
sealed record Prefix(string Text)
{
    public ByteString Key { get; } = ByteString.CopyFromUtf8(Text);
    public ByteString End { get; } = ByteString.CopyFromUtf8(Text[..^1] + (char)(Text[^1] + 1));

    public ByteString this[string name] => ByteString.CopyFromUtf8(Text + name);

    public RangeRequest Read() => new() { Key = Key, RangeEnd = End };

    public DeleteRangeRequest Delete() => new() { Key = Key, RangeEnd = End };
}

/// <summary>The keys of the workload. Every keyspace uses the same names, so that a leak changes a result.</summary>
static class Keys
{
    public const int RegisterCount = 8;

    public static readonly Prefix All = new("/");

    /// <summary>Keys that are never written. Each has a role of the same name that may read it.</summary>
    public static readonly Prefix Gates = new("/gate/");

    /// <summary>Keys whose leases outlast the run, unless they are revoked.</summary>
    public static readonly Prefix Held = new("/held/");
    public static readonly Prefix Leased = new("/leased/");
    public static readonly Prefix Locks = new("/lock/");

    /// <summary>A few keys for which all clients compete.</summary>
    public static readonly Prefix Registers = new("/register/");

    /// <summary>Large values and thousands of keys. They sort last, so the model scans them least often.</summary>
    public static readonly Prefix Volume = new("/volume/");

    public static ByteString Register(int number) => Registers[$"{number}"];
}
