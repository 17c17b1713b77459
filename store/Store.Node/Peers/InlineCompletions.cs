using System.Net.Sockets;
using System.Runtime.CompilerServices;

namespace Store.Node.Peers;

/// <summary>
/// Lets the runtime's socket event thread complete a socket's operations itself, instead of waking the thread pool.
/// For a Raft message, those wake-ups cost more than receiving, decrypting and decoding it.
/// </summary>
/// <remarks>
/// The event thread also serves other sockets, so the code that continues there must be short and must never block.
/// That rules out the runtime's public setting, which applies to every socket of the process. The property for a single
/// socket is internal, and <c>InlineIoTests</c> fails if a new runtime removes it.
/// </remarks>
static class InlineCompletions
{
    public static void Enable(Socket socket) => SetPreferInlineCompletions(socket, true);

    [UnsafeAccessor(UnsafeAccessorKind.Method, Name = "set_PreferInlineCompletions")]
    static extern void SetPreferInlineCompletions(Socket socket, bool value);
}
