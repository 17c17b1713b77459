using System.Buffers;
using System.Buffers.Binary;
using Store.Net.Listeners;

namespace Store.Rpc.FlowControl;

/// <summary>
/// Counts the requests in an HTTP/2 byte stream by their HEADERS frames, even if a frame spans several buffers.
/// </summary>
sealed class Http2RequestCounter
{
    const int HeaderBytes = 9;
    const byte HeadersFrame = 1;

    readonly byte[] header = new byte[HeaderBytes];
    int headerLength;

    /// <summary>The number of bytes until the next frame header.</summary>
    long bytesToSkip = ProtocolPreface.Http2.Length;

    /// <summary>Scans the next bytes of the stream, continuing where the previous call stopped.</summary>
    /// <returns>
    /// The length of the longest prefix that contains at most <paramref name="maxRequests"/> requests, and the number
    /// of requests that start in that prefix.
    /// </returns>
    public (long Bytes, int Requests) Scan(in ReadOnlySequence<byte> bytes, int maxRequests)
    {
        var requests = 0;
        var position = 0L;
        while (true)
        {
            var skipped = Math.Min(bytesToSkip, bytes.Length - position);
            position += skipped;
            bytesToSkip -= skipped;
            var read = (int)Math.Min(HeaderBytes - headerLength, bytes.Length - position);
            if (bytesToSkip > 0 || read == 0)
                return (position, requests);
            bytes.Slice(position, read).CopyTo(header.AsSpan(headerLength));
            if (headerLength + read == HeaderBytes && header[3] == HeadersFrame)
            {
                if (requests == maxRequests)
                    return (position, requests);
                requests++;
            }
            position += read;
            headerLength += read;
            if (headerLength < HeaderBytes)
                return (position, requests);
            bytesToSkip = BinaryPrimitives.ReadUInt32BigEndian(header) >> 8;
            headerLength = 0;
        }
    }
}
