using Google.Protobuf;
using Grpc.Core;
using Store.Protocol.Mvccpb;

namespace Store.Server;

/// <summary>Sends the values of a Kubernetes as YAML, and all others as they are.</summary>
sealed class YamlResponseWriter<T>(IServerStreamWriter<T> inner, Func<T, IEnumerable<KeyValue?>> valuesOf)
    : IServerStreamWriter<T>
{
    public WriteOptions? WriteOptions
    {
        get => inner.WriteOptions;
        set => inner.WriteOptions = value;
    }

    public Task WriteAsync(T message) => WriteAsync(message, CancellationToken.None);

    public Task WriteAsync(T message, CancellationToken cancellationToken)
    {
        foreach (var keyValue in valuesOf(message))
            if (keyValue is not null && YamlValue.Of(keyValue.Value) is { } yaml)
                keyValue.Value = ByteString.CopyFromUtf8(yaml);
        return inner.WriteAsync(message, cancellationToken);
    }
}
