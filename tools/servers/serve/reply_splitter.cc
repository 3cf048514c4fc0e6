#include "tools/servers/serve/reply_splitter.h"

#include "models/protocol/reply_reader.h"
#include "sim/base/printable.h"
#include "sim/base/text.h"

namespace slotlab::serve {
namespace {

constexpr std::size_t kMaxDecodedFrameBytes = std::size_t{64} << 10;
constexpr std::size_t kMaxQuotedFrameBytes = 300;

// Returns a RESP2 reply in the text form used for model nodes, or else the first bytes of `frame`.
std::string summarize_frame(std::string_view frame) {
  protocol::ReplyReader reader;
  reader.feed(frame.substr(0, kMaxDecodedFrameBytes));
  try {
    if (const auto reply = reader.next()) return protocol::to_text(*reply);
  } catch (const protocol::ProtocolError&) {
    // The frame is not RESP2, so it is quoted below.
  }
  if (frame.ends_with("\r\n")) frame.remove_suffix(2);
  std::string text(frame.substr(0, kMaxQuotedFrameBytes));
  replace_all(text, "\r\n", " ");
  return printable(text);
}

}  // namespace

void ReplySplitter::begin_command(const protocol::Args& args) {
  const bool was_silent = mode_ != ReplyMode::on;
  if (cluster::is_call_of(args, "CLIENT REPLY OFF")) {
    mode_ = ReplyMode::off;
  } else if (mode_ != ReplyMode::off) {  // SKIP lasts for one command; only next() ends OFF.
    mode_ = cluster::is_call_of(args, "CLIENT REPLY SKIP") ? ReplyMode::skip : ReplyMode::on;
  }
  raw_ = raw_ || cluster::is_call_of(args, "SYNC") || cluster::is_call_of(args, "PSYNC");
  const bool is_ack =
      cluster::is_call_of(args, "REPLCONF ACK") || cluster::is_call_of(args, "REPLCONF GETACK");
  pending_ = {.may_be_silent = was_silent || mode_ != ReplyMode::on || raw_ || is_ack,
              .replies_with_push = to_lower(args[0]).ends_with("subscribe")};
}

void ReplySplitter::feed(std::string_view bytes) {
  buffer_.erase(0, frame_start_);
  scanned_ -= frame_start_;
  frame_start_ = 0;
  buffer_ += bytes;
}

// Skips a scalar or the header of an aggregate. Returns false if it is incomplete.
bool ReplySplitter::scan_value() {
  const auto token = protocol::scan_token(std::string_view(buffer_).substr(scanned_));
  if (!token || token->size > buffer_.size() - scanned_) return false;
  missing_values_ += token->items;  // 0 for a scalar
  // A RESP3 attribute ('|') only annotates the next value, so it does not count as a value itself.
  if (!token->line.starts_with('|')) --missing_values_;
  scanned_ += token->size;
  return true;
}

// Returns the next complete top-level value, or "".
std::string ReplySplitter::take_frame() {
  if (raw_) scanned_ = buffer_.size();
  while (!raw_ && missing_values_ > 0) {
    if (!scan_value()) return {};
  }
  missing_values_ = 1;
  std::string frame = buffer_.substr(frame_start_, scanned_ - frame_start_);
  frame_start_ = scanned_;
  if (scanned_ == buffer_.size()) {
    std::string().swap(buffer_);  // frees the memory of a large reply
    frame_start_ = scanned_ = 0;
  }
  return frame;
}

std::optional<NodeOutput> ReplySplitter::next() {
  NodeOutput output{.bytes = take_frame()};
  if (output.bytes.empty()) {
    if (!pending_ || !pending_->may_be_silent) return std::nullopt;
    pending_.reset();  // the server has stayed silent, so the reply is empty
    return output;
  }
  output.summary = summarize_frame(output.bytes);
  const bool is_resp3_push = output.bytes[0] == '>';
  if (!pending_ || (is_resp3_push && !pending_->replies_with_push)) {
    output.kind = NodeOutput::Kind::push;
    return output;
  }
  // An error, OK or RESET shows that replies are on again. The server sends them after a failed
  // CLIENT REPLY, after CLIENT REPLY ON and after RESET, respectively.
  if (output.bytes[0] == '-' || output.bytes == "+OK\r\n" || output.bytes == "+RESET\r\n")
    mode_ = ReplyMode::on;
  pending_.reset();
  return output;
}

}  // namespace slotlab::serve
