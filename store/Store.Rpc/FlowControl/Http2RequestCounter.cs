using System.Buffers;
using System.Buffers.Binary;
using Store.Net.Listeners;

namespace Store.Rpc.FlowControl;

/// <summary>
/// Counts the requests in the bytes of an HTTP/2 connection by their HEADERS frames, across buffer boundaries.
/// </summary>
sealed class Http2RequestCounter
{
    const int HeaderBytes = 9;
    const byte HeadersFrame = 1;

    readonly byte[] header = new byte[HeaderBytes];
    int headerLength;

    /// <summary>Until the next frame begins.</summary>
    long ahead = ProtocolPreface.Http2.Length;

    /// <summary>Goes on behind what was taken before.</summary>
    /// <returns>How many bytes hold no more than so many requests, and how many begin there.</returns>
    public (long Bytes, int Requests) Take(in ReadOnlySequence<byte> bytes, int requestsMax)
    {
        var requests = 0;
        var place = 0L;
        while (true)
        {
            var skipped = Math.Min(ahead, bytes.Length - place);
            (place, ahead) = (place + skipped, ahead - skipped);
            var read = (int)Math.Min(HeaderBytes - headerLength, bytes.Length - place);
            if (ahead > 0 || read == 0)
                return (place, requests);
            bytes.Slice(place, read).CopyTo(header.AsSpan(headerLength));
            if (headerLength + read == HeaderBytes && header[3] == HeadersFrame)
            {
                if (requests == requestsMax)
                    return (place, requests);
                requests++;
            }
            (place, headerLength) = (place + read, headerLength + read);
            if (headerLength < HeaderBytes)
                return (place, requests);
            (ahead, headerLength) = (BinaryPrimitives.ReadUInt32BigEndian(header) >> 8, 0);
        }
    }
}
