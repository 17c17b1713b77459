using Microsoft.AspNetCore.Http;

namespace Store.Rpc.FlowControl;

/// <summary>Charges a request's connection for memory until it is disposed.</summary>
readonly struct MemoryCharge(ConnectionMemory? memory, long bytes) : IDisposable
{
    /// <summary>Returns <c>null</c> if the client has exhausted its share.</summary>
    public static MemoryCharge? TryAdd(HttpContext http, long bytes)
    {
        var memory = http.Features.Get<ClientConnection>()?.Memory;
        return memory?.TryAdd(bytes, MemoryUse.Request) == false ? null : new MemoryCharge(memory, bytes);
    }

    public static MemoryCharge Add(HttpContext http, long bytes)
    {
        var memory = http.Features.Get<ClientConnection>()?.Memory;
        memory?.Add(bytes);
        return new MemoryCharge(memory, bytes);
    }

    public void Dispose() => memory?.Add(-bytes);
}
