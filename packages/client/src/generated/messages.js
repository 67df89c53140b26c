// Generated from ../../proto by 'pnpm generate'. Do not edit.

// The part of protobufjs/minimal that the code below uses. The library is ten times as large, which matters in a browser.
const $utf8Encoder = new TextEncoder();
const $utf8Decoder = new TextDecoder('utf-8', { fatal: true, ignoreBOM: true });
const $double = new DataView(new ArrayBuffer(8));
const $doubleBytes = new Uint8Array($double.buffer);

export class Reader {
  static recursionLimit = 32;
  pos = 0;

  constructor(bytes) {
    this.buf = bytes;
    this.len = bytes.length;
  }

  static create(bytes) {
    return new Reader(bytes);
  }

  uint32() {
    const value = $uint64(this);
    if (value > 0xffffffff) throw RangeError('not a 32-bit integer');
    return value;
  }

  tag() {
    const tag = this.uint32();
    if (tag < 8) throw RangeError('invalid field number 0');
    return tag;
  }

  size() {
    return this.uint32();
  }

  bool() {
    return $uint64(this) !== 0;
  }

  double() {
    $doubleBytes.set(this.#take(8));
    return $double.getFloat64(0, true);
  }

  bytes() {
    return this.#take(this.uint32());
  }

  stringVerify() {
    return $utf8Decoder.decode(this.bytes());
  }

  skipType(wireType) {
    if (wireType === 0) while (this.#take(1)[0] > 127);
    else if (wireType === 1) this.#take(8);
    else if (wireType === 2) this.bytes();
    else if (wireType === 5) this.#take(4);
    else throw RangeError(`invalid wire type ${wireType}`);
  }

  #take(length) {
    const { buf, pos } = this;
    if (pos + length > this.len) throw RangeError('index out of range');
    this.pos += length;
    return new Uint8Array(buf.buffer, buf.byteOffset + pos, length);
  }
}

export class Writer {
  #bytes = new Uint8Array(256);
  #end = 0;
  // The offsets at which the contents of the open messages begin.
  #forks = [];

  static create() {
    return new Writer();
  }

  uint32(value) {
    return this.uint64(value >>> 0);
  }

  uint64(value) {
    this.#reserve(10);
    this.#end = this.#varintAt(this.#end, value);
    return this;
  }

  uint64s(values) {
    this.fork();
    for (const value of values) this.uint64(value);
    return this.ldelim();
  }

  bool(value) {
    return this.uint64(value ? 1 : 0);
  }

  double(value) {
    $double.setFloat64(0, value, true);
    return this.raw($doubleBytes);
  }

  bytes(bytes) {
    return this.uint64(bytes.length).raw(bytes);
  }

  string(text) {
    return this.bytes($utf8Encoder.encode(text));
  }

  raw(bytes) {
    this.#reserve(bytes.length);
    this.#bytes.set(bytes, this.#end);
    this.#end += bytes.length;
    return this;
  }

  // One byte is left for the length, and the content moves if that needs more.
  fork() {
    this.#forks.push(this.uint64(0).#end);
    return this;
  }

  ldelim() {
    const start = this.#forks.pop();
    const length = this.#end - start;
    if (length > 127) {
      const extra = Math.floor((31 - Math.clz32(length)) / 7);
      this.#reserve(extra);
      this.#bytes.copyWithin(start + extra, start, this.#end);
      this.#end += extra;
    }
    this.#varintAt(start - 1, length);
    return this;
  }

  finish() {
    return this.#bytes.slice(0, this.#end);
  }

  reset() {
    this.#end = 0;
  }

  #varintAt(offset, value) {
    let end = offset;
    let rest = value;
    for (; rest > 127; rest = Math.floor(rest / 128)) this.#bytes[end++] = rest | 128;
    this.#bytes[end] = rest;
    return end + 1;
  }

  #reserve(length) {
    if (this.#end + length <= this.#bytes.length) return;
    const larger = new Uint8Array(Math.max(2 * this.#bytes.length, this.#end + length + 256));
    larger.set(this.#bytes);
    this.#bytes = larger;
  }
}

const $protobuf = {
  Reader,
  Writer,
  util: {
    global: globalThis,
    recursionLimit: Reader.recursionLimit,
    emptyArray: Object.freeze([]),
    newBuffer: (bytes) => new Uint8Array(bytes),
    oneOfGetter: (names) =>
      function () {
        return Object.keys(this).findLast((name) => names.includes(name) && this[name] != null);
      },
  },
};

const $Reader = $protobuf.Reader, $Writer = $protobuf.Writer, $util = $protobuf.util;
const $Object = $util.global.Object, $undefined = $util.global.undefined, $Error = $util.global.Error, $RangeError = $util.global.RangeError;

const $root = {};

// A 64-bit varint as a safe integer. protobufjs would give a Long object wherever the application happens to have the
// package 'long', and a rounded number where not; this gives a number everywhere and refuses what a number cannot hold.
function $uint64(reader) {
  const bytes = reader.buf;
  let value = 0;
  let weight = 1;
  for (let count = 0; count < 10; count++) {
    if (reader.pos >= reader.len) throw $RangeError('index out of range');
    const byte = bytes[reader.pos++];
    value += (byte & 127) * weight;
    if (byte < 128) {
      if (value > 9007199254740991) throw $RangeError('not a safe integer');
      return value;
    }
    weight *= 128;
  }
  throw $RangeError('invalid varint encoding');
}

function $uint64s(reader, values) {
  const end = reader.uint32() + reader.pos;
  if (end > reader.len) throw $RangeError('index out of range');
  while (reader.pos < end) values.push($uint64(reader));
  if (reader.pos !== end) throw $RangeError('index out of range');
}

export const smalti = $root.smalti = (() => {

    const smalti = {};

    smalti.client = (function() {

        const client = {};

        client.v1 = (function() {

            const v1 = {};

            v1.ClientFrame = (function() {

                const ClientFrame = function (properties) {
                    this.requests = [];
                    if (properties)
                        for (let keys = $Object.keys(properties), i = 0; i < keys.length; ++i)
                            if (properties[keys[i]] != null && keys[i] !== "__proto__")
                                this[keys[i]] = properties[keys[i]];
                };

                ClientFrame.prototype.requests = $util.emptyArray;

                ClientFrame.create = function(properties) {
                    return new ClientFrame(properties);
                };

                return ClientFrame;
            })();

            v1.Request = (function() {

                const Request = function (properties) {
                    if (properties)
                        for (let keys = $Object.keys(properties), i = 0; i < keys.length; ++i)
                            if (properties[keys[i]] != null && keys[i] !== "__proto__")
                                this[keys[i]] = properties[keys[i]];
                };

                Request.prototype.id = 0;
                Request.prototype.write = null;
                Request.prototype.read = null;
                Request.prototype.hello = null;
                Request.prototype.renew = null;
                Request.prototype.openSession = null;
                Request.prototype.resumeSession = null;
                Request.prototype.nextPages = null;
                Request.prototype.holds = null;
                Request.prototype.reach = null;
                Request.prototype.observe = null;
                Request.prototype.follow = null;
                Request.prototype.credit = null;
                Request.prototype.cancel = null;
                Request.prototype.ping = null;
                Request.prototype.goodbye = null;
                Request.prototype.publish = null;
                Request.prototype.subscribe = null;
                Request.prototype.keepOpen = false;

                let $oneOfFields;

                $Object.defineProperty(Request.prototype, "body", {
                    get: $util.oneOfGetter($oneOfFields = ["write", "read", "hello", "renew", "openSession", "resumeSession", "nextPages", "holds", "reach", "observe", "follow", "credit", "cancel", "ping", "goodbye", "publish", "subscribe"]),
                    set: $oneOfSetter($oneOfFields)
                });

                Request.create = function(properties) {
                    return new Request(properties);
                };

                return Request;
            })();

            v1.Hello = (function() {

                const Hello = function (properties) {
                    if (properties)
                        for (let keys = $Object.keys(properties), i = 0; i < keys.length; ++i)
                            if (properties[keys[i]] != null && keys[i] !== "__proto__")
                                this[keys[i]] = properties[keys[i]];
                };

                Hello.prototype.minVersion = 0;
                Hello.prototype.maxVersion = 0;
                Hello.prototype.password = "";
                Hello.prototype.ticket = "";
                Hello.prototype.cluster = "";
                Hello.prototype.seen = 0;
                Hello.prototype.machine = "";

                Hello.create = function(properties) {
                    return new Hello(properties);
                };

                return Hello;
            })();

            v1.Write = (function() {

                const Write = function (properties) {
                    if (properties)
                        for (let keys = $Object.keys(properties), i = 0; i < keys.length; ++i)
                            if (properties[keys[i]] != null && keys[i] !== "__proto__")
                                this[keys[i]] = properties[keys[i]];
                };

                Write.prototype.sequence = 0;
                Write.prototype.through = 0;
                Write.prototype.first = false;
                Write.prototype.command = $util.newBuffer([]);
                Write.prototype.fill = false;
                Write.prototype.given = null;
                Write.prototype.sentAtIndex = 0;

                let $oneOfFields;

                // Virtual OneOf for proto3 optional field
                $Object.defineProperty(Write.prototype, "_given", {
                    get: $util.oneOfGetter($oneOfFields = ["given"]),
                    set: $oneOfSetter($oneOfFields)
                });

                Write.create = function(properties) {
                    return new Write(properties);
                };

                return Write;
            })();

            v1.Read = (function() {

                const Read = function (properties) {
                    if (properties)
                        for (let keys = $Object.keys(properties), i = 0; i < keys.length; ++i)
                            if (properties[keys[i]] != null && keys[i] !== "__proto__")
                                this[keys[i]] = properties[keys[i]];
                };

                Read.prototype.query = $util.newBuffer([]);
                Read.prototype.weak = false;
                Read.prototype.maxAgeMs = null;
                Read.prototype.conditions = false;
                Read.prototype.paged = false;
                Read.prototype.given = null;

                let $oneOfFields;

                // Virtual OneOf for proto3 optional field
                $Object.defineProperty(Read.prototype, "_maxAgeMs", {
                    get: $util.oneOfGetter($oneOfFields = ["maxAgeMs"]),
                    set: $oneOfSetter($oneOfFields)
                });

                // Virtual OneOf for proto3 optional field
                $Object.defineProperty(Read.prototype, "_given", {
                    get: $util.oneOfGetter($oneOfFields = ["given"]),
                    set: $oneOfSetter($oneOfFields)
                });

                Read.create = function(properties) {
                    return new Read(properties);
                };

                return Read;
            })();

            v1.Publish = (function() {

                const Publish = function (properties) {
                    if (properties)
                        for (let keys = $Object.keys(properties), i = 0; i < keys.length; ++i)
                            if (properties[keys[i]] != null && keys[i] !== "__proto__")
                                this[keys[i]] = properties[keys[i]];
                };

                Publish.prototype.topic = $util.newBuffer([]);
                Publish.prototype.payload = $util.newBuffer([]);

                Publish.create = function(properties) {
                    return new Publish(properties);
                };

                return Publish;
            })();

            v1.Follow = (function() {

                const Follow = function (properties) {
                    if (properties)
                        for (let keys = $Object.keys(properties), i = 0; i < keys.length; ++i)
                            if (properties[keys[i]] != null && keys[i] !== "__proto__")
                                this[keys[i]] = properties[keys[i]];
                };

                Follow.prototype.subject = $util.newBuffer([]);
                Follow.prototype.merges = false;
                Follow.prototype.contentOnly = false;
                Follow.prototype.index = null;
                Follow.prototype.ordinal = null;
                Follow.prototype.credit = 0;

                let $oneOfFields;

                // Virtual OneOf for proto3 optional field
                $Object.defineProperty(Follow.prototype, "_index", {
                    get: $util.oneOfGetter($oneOfFields = ["index"]),
                    set: $oneOfSetter($oneOfFields)
                });

                // Virtual OneOf for proto3 optional field
                $Object.defineProperty(Follow.prototype, "_ordinal", {
                    get: $util.oneOfGetter($oneOfFields = ["ordinal"]),
                    set: $oneOfSetter($oneOfFields)
                });

                Follow.create = function(properties) {
                    return new Follow(properties);
                };

                return Follow;
            })();

            v1.NodeFrame = (function() {

                const NodeFrame = function (properties) {
                    this.replies = [];
                    this.caughtUp = [];
                    if (properties)
                        for (let keys = $Object.keys(properties), i = 0; i < keys.length; ++i)
                            if (properties[keys[i]] != null && keys[i] !== "__proto__")
                                this[keys[i]] = properties[keys[i]];
                };

                NodeFrame.prototype.replies = $util.emptyArray;
                NodeFrame.prototype.applied = 0;
                NodeFrame.prototype.time = 0;
                NodeFrame.prototype.online = false;
                NodeFrame.prototype.caughtUp = $util.emptyArray;
                NodeFrame.prototype.leadMs = 0;
                NodeFrame.prototype.machineVersion = 0;
                NodeFrame.prototype.diverged = false;
                NodeFrame.prototype.stalled = false;

                NodeFrame.create = function(properties) {
                    return new NodeFrame(properties);
                };

                return NodeFrame;
            })();

            v1.Reply = (function() {

                const Reply = function (properties) {
                    if (properties)
                        for (let keys = $Object.keys(properties), i = 0; i < keys.length; ++i)
                            if (properties[keys[i]] != null && keys[i] !== "__proto__")
                                this[keys[i]] = properties[keys[i]];
                };

                Reply.prototype.id = 0;
                Reply.prototype.answer = null;
                Reply.prototype.failure = null;
                Reply.prototype.welcome = null;
                Reply.prototype.change = null;
                Reply.prototype.content = null;
                Reply.prototype.closing = null;
                Reply.prototype.message = null;
                Reply.prototype.lagged = null;
                Reply.prototype.origin = 0;
                Reply.prototype.number = 0;

                let $oneOfFields;

                $Object.defineProperty(Reply.prototype, "body", {
                    get: $util.oneOfGetter($oneOfFields = ["answer", "failure", "welcome", "change", "content", "closing", "message", "lagged"]),
                    set: $oneOfSetter($oneOfFields)
                });

                Reply.create = function(properties) {
                    return new Reply(properties);
                };

                return Reply;
            })();

            v1.Welcome = (function() {

                const Welcome = function (properties) {
                    if (properties)
                        for (let keys = $Object.keys(properties), i = 0; i < keys.length; ++i)
                            if (properties[keys[i]] != null && keys[i] !== "__proto__")
                                this[keys[i]] = properties[keys[i]];
                };

                Welcome.prototype.version = 0;
                Welcome.prototype.cluster = "";
                Welcome.prototype.maxCommandBytes = 0;
                Welcome.prototype.expiresInMs = 0;
                Welcome.prototype.principal = "";

                Welcome.create = function(properties) {
                    return new Welcome(properties);
                };

                return Welcome;
            })();

            v1.Answer = (function() {

                const Answer = function (properties) {
                    this.results = [];
                    if (properties)
                        for (let keys = $Object.keys(properties), i = 0; i < keys.length; ++i)
                            if (properties[keys[i]] != null && keys[i] !== "__proto__")
                                this[keys[i]] = properties[keys[i]];
                };

                Answer.prototype.results = $util.emptyArray;
                Answer.prototype.index = 0;
                Answer.prototype.term = 0;
                Answer.prototype.conditions = $util.newBuffer([]);
                Answer.prototype.more = false;
                Answer.prototype.receivers = 0;

                Answer.create = function(properties) {
                    return new Answer(properties);
                };

                return Answer;
            })();

            v1.Failure = (function() {

                const Failure = function (properties) {
                    if (properties)
                        for (let keys = $Object.keys(properties), i = 0; i < keys.length; ++i)
                            if (properties[keys[i]] != null && keys[i] !== "__proto__")
                                this[keys[i]] = properties[keys[i]];
                };

                Failure.prototype.code = "";
                Failure.prototype.message = "";
                Failure.prototype.outcome = "";
                Failure.prototype.retryable = false;
                Failure.prototype.details = "";
                Failure.prototype.reason = null;
                Failure.prototype.isOpen = false;

                let $oneOfFields;

                // Virtual OneOf for proto3 optional field
                $Object.defineProperty(Failure.prototype, "_reason", {
                    get: $util.oneOfGetter($oneOfFields = ["reason"]),
                    set: $oneOfSetter($oneOfFields)
                });

                Failure.create = function(properties) {
                    return new Failure(properties);
                };

                return Failure;
            })();

            v1.Change = (function() {

                const Change = function (properties) {
                    if (properties)
                        for (let keys = $Object.keys(properties), i = 0; i < keys.length; ++i)
                            if (properties[keys[i]] != null && keys[i] !== "__proto__")
                                this[keys[i]] = properties[keys[i]];
                };

                Change.prototype.index = 0;
                Change.prototype.ordinal = 0;
                Change.prototype.member = null;
                Change.prototype.value = null;

                let $oneOfFields;

                // Virtual OneOf for proto3 optional field
                $Object.defineProperty(Change.prototype, "_member", {
                    get: $util.oneOfGetter($oneOfFields = ["member"]),
                    set: $oneOfSetter($oneOfFields)
                });

                // Virtual OneOf for proto3 optional field
                $Object.defineProperty(Change.prototype, "_value", {
                    get: $util.oneOfGetter($oneOfFields = ["value"]),
                    set: $oneOfSetter($oneOfFields)
                });

                Change.create = function(properties) {
                    return new Change(properties);
                };

                return Change;
            })();

            return v1;
        })();

        return client;
    })();

    return smalti;
})();

export {
  $root as default
};

// Sets which field of several a message has. protobufjs deletes all others, which takes longer than to read a short
// message; this deletes those that are there.
function $oneOfSetter(fields) {
  return function (name) {
    for (const field of $Object.keys(this)) if (field !== name && fields.includes(field)) delete this[field];
  };
}

export function encodeClientFrame(message, writer, _depth) {
    if (!writer)
        writer = $Writer.create();
    if (_depth === $undefined)
        _depth = 0;
    if (_depth > $util.recursionLimit)
        throw $Error("max depth exceeded");
    if (message.requests != null && message.requests.length)
        for (let i = 0; i < message.requests.length; ++i)
            encodeRequest(message.requests[i], writer.uint32(10).fork(), _depth + 1).ldelim();
    return writer;
}

export function decodeClientFrame(reader, length, _end, _depth, _target) {
    if (!(reader instanceof $Reader))
        reader = $Reader.create(reader);
    if (_depth === $undefined)
        _depth = 0;
    if (_depth > $Reader.recursionLimit)
        throw $Error("max depth exceeded");
    let end, message;
    if (length === $undefined)
        end = reader.len;
    else {
        end = reader.pos + length;
        if (end > reader.len)
            throw $RangeError("index out of range");
        length = reader.len;
        reader.len = end;
    }
    message = _target || new $root.smalti.client.v1.ClientFrame();
    while (reader.pos < end) {
        let tag = reader.tag();
        if (tag === _end) {
            _end = $undefined;
            break;
        }
        let wireType = tag & 7;
        switch (tag >>>= 3) {
        case 1: {
                if (wireType !== 2)
                    break;
                if (!(message.requests && message.requests.length))
                    message.requests = [];
                message.requests.push(decodeRequest(reader, reader.size(), $undefined, _depth + 1));
                continue;
            }
        }
        reader.skipType(wireType, _depth, tag);
    }
    if (length !== $undefined) {
        if (reader.pos !== end)
            throw $RangeError("index out of range");
        reader.len = length;
    }
    if (_end !== $undefined)
        throw $Error("missing end group");
    return message;
}

export function encodeRequest(message, writer, _depth) {
    if (!writer)
        writer = $Writer.create();
    if (_depth === $undefined)
        _depth = 0;
    if (_depth > $util.recursionLimit)
        throw $Error("max depth exceeded");
    if (message.id != null && $Object.hasOwnProperty.call(message, "id") && (typeof message.id === "object" ? message.id.low || message.id.high : message.id !== 0))
        writer.uint32(8).uint64(message.id);
    if (message.write != null && $Object.hasOwnProperty.call(message, "write"))
        encodeWrite(message.write, writer.uint32(18).fork(), _depth + 1).ldelim();
    if (message.read != null && $Object.hasOwnProperty.call(message, "read"))
        encodeRead(message.read, writer.uint32(26).fork(), _depth + 1).ldelim();
    if (message.hello != null && $Object.hasOwnProperty.call(message, "hello"))
        encodeHello(message.hello, writer.uint32(34).fork(), _depth + 1).ldelim();
    if (message.renew != null && $Object.hasOwnProperty.call(message, "renew"))
        writer.uint32(42).string(message.renew);
    if (message.openSession != null && $Object.hasOwnProperty.call(message, "openSession"))
        writer.uint32(48).bool(message.openSession);
    if (message.resumeSession != null && $Object.hasOwnProperty.call(message, "resumeSession"))
        writer.uint32(58).bytes(message.resumeSession);
    if (message.nextPages != null && $Object.hasOwnProperty.call(message, "nextPages"))
        writer.uint32(64).uint64(message.nextPages);
    if (message.holds != null && $Object.hasOwnProperty.call(message, "holds"))
        writer.uint32(74).bytes(message.holds);
    if (message.reach != null && $Object.hasOwnProperty.call(message, "reach"))
        writer.uint32(80).uint64(message.reach);
    if (message.observe != null && $Object.hasOwnProperty.call(message, "observe"))
        writer.uint32(90).bytes(message.observe);
    if (message.follow != null && $Object.hasOwnProperty.call(message, "follow"))
        encodeFollow(message.follow, writer.uint32(98).fork(), _depth + 1).ldelim();
    if (message.credit != null && $Object.hasOwnProperty.call(message, "credit"))
        writer.uint32(104).uint32(message.credit);
    if (message.cancel != null && $Object.hasOwnProperty.call(message, "cancel"))
        writer.uint32(112).bool(message.cancel);
    if (message.ping != null && $Object.hasOwnProperty.call(message, "ping"))
        writer.uint32(120).bool(message.ping);
    if (message.goodbye != null && $Object.hasOwnProperty.call(message, "goodbye"))
        writer.uint32(128).bool(message.goodbye);
    if (message.publish != null && $Object.hasOwnProperty.call(message, "publish"))
        encodePublish(message.publish, writer.uint32(138).fork(), _depth + 1).ldelim();
    if (message.subscribe != null && $Object.hasOwnProperty.call(message, "subscribe"))
        writer.uint32(146).bytes(message.subscribe);
    if (message.keepOpen != null && $Object.hasOwnProperty.call(message, "keepOpen") && message.keepOpen !== false)
        writer.uint32(152).bool(message.keepOpen);
    return writer;
}

export function decodeRequest(reader, length, _end, _depth, _target) {
    if (!(reader instanceof $Reader))
        reader = $Reader.create(reader);
    if (_depth === $undefined)
        _depth = 0;
    if (_depth > $Reader.recursionLimit)
        throw $Error("max depth exceeded");
    let end, message, value;
    if (length === $undefined)
        end = reader.len;
    else {
        end = reader.pos + length;
        if (end > reader.len)
            throw $RangeError("index out of range");
        length = reader.len;
        reader.len = end;
    }
    message = _target || new $root.smalti.client.v1.Request();
    while (reader.pos < end) {
        let tag = reader.tag();
        if (tag === _end) {
            _end = $undefined;
            break;
        }
        let wireType = tag & 7;
        switch (tag >>>= 3) {
        case 1: {
                if (wireType !== 0)
                    break;
                if (typeof (value = $uint64(reader)) === "object" ? value.low || value.high : value !== 0)
                    message.id = value;
                else
                    delete message.id;
                continue;
            }
        case 2: {
                if (wireType !== 2)
                    break;
                message.write = decodeWrite(reader, reader.size(), $undefined, _depth + 1, message.write);
                message.body = "write";
                continue;
            }
        case 3: {
                if (wireType !== 2)
                    break;
                message.read = decodeRead(reader, reader.size(), $undefined, _depth + 1, message.read);
                message.body = "read";
                continue;
            }
        case 4: {
                if (wireType !== 2)
                    break;
                message.hello = decodeHello(reader, reader.size(), $undefined, _depth + 1, message.hello);
                message.body = "hello";
                continue;
            }
        case 5: {
                if (wireType !== 2)
                    break;
                message.renew = reader.stringVerify();
                message.body = "renew";
                continue;
            }
        case 6: {
                if (wireType !== 0)
                    break;
                message.openSession = reader.bool();
                message.body = "openSession";
                continue;
            }
        case 7: {
                if (wireType !== 2)
                    break;
                message.resumeSession = reader.bytes();
                message.body = "resumeSession";
                continue;
            }
        case 8: {
                if (wireType !== 0)
                    break;
                message.nextPages = $uint64(reader);
                message.body = "nextPages";
                continue;
            }
        case 9: {
                if (wireType !== 2)
                    break;
                message.holds = reader.bytes();
                message.body = "holds";
                continue;
            }
        case 10: {
                if (wireType !== 0)
                    break;
                message.reach = $uint64(reader);
                message.body = "reach";
                continue;
            }
        case 11: {
                if (wireType !== 2)
                    break;
                message.observe = reader.bytes();
                message.body = "observe";
                continue;
            }
        case 12: {
                if (wireType !== 2)
                    break;
                message.follow = decodeFollow(reader, reader.size(), $undefined, _depth + 1, message.follow);
                message.body = "follow";
                continue;
            }
        case 13: {
                if (wireType !== 0)
                    break;
                message.credit = reader.uint32();
                message.body = "credit";
                continue;
            }
        case 14: {
                if (wireType !== 0)
                    break;
                message.cancel = reader.bool();
                message.body = "cancel";
                continue;
            }
        case 15: {
                if (wireType !== 0)
                    break;
                message.ping = reader.bool();
                message.body = "ping";
                continue;
            }
        case 16: {
                if (wireType !== 0)
                    break;
                message.goodbye = reader.bool();
                message.body = "goodbye";
                continue;
            }
        case 17: {
                if (wireType !== 2)
                    break;
                message.publish = decodePublish(reader, reader.size(), $undefined, _depth + 1, message.publish);
                message.body = "publish";
                continue;
            }
        case 18: {
                if (wireType !== 2)
                    break;
                message.subscribe = reader.bytes();
                message.body = "subscribe";
                continue;
            }
        case 19: {
                if (wireType !== 0)
                    break;
                if (value = reader.bool())
                    message.keepOpen = value;
                else
                    delete message.keepOpen;
                continue;
            }
        }
        reader.skipType(wireType, _depth, tag);
    }
    if (length !== $undefined) {
        if (reader.pos !== end)
            throw $RangeError("index out of range");
        reader.len = length;
    }
    if (_end !== $undefined)
        throw $Error("missing end group");
    return message;
}

export function encodeHello(message, writer, _depth) {
    if (!writer)
        writer = $Writer.create();
    if (_depth === $undefined)
        _depth = 0;
    if (_depth > $util.recursionLimit)
        throw $Error("max depth exceeded");
    if (message.minVersion != null && $Object.hasOwnProperty.call(message, "minVersion") && message.minVersion !== 0)
        writer.uint32(8).uint32(message.minVersion);
    if (message.maxVersion != null && $Object.hasOwnProperty.call(message, "maxVersion") && message.maxVersion !== 0)
        writer.uint32(16).uint32(message.maxVersion);
    if (message.password != null && $Object.hasOwnProperty.call(message, "password") && message.password !== "")
        writer.uint32(26).string(message.password);
    if (message.ticket != null && $Object.hasOwnProperty.call(message, "ticket") && message.ticket !== "")
        writer.uint32(34).string(message.ticket);
    if (message.cluster != null && $Object.hasOwnProperty.call(message, "cluster") && message.cluster !== "")
        writer.uint32(42).string(message.cluster);
    if (message.seen != null && $Object.hasOwnProperty.call(message, "seen") && (typeof message.seen === "object" ? message.seen.low || message.seen.high : message.seen !== 0))
        writer.uint32(48).uint64(message.seen);
    if (message.machine != null && $Object.hasOwnProperty.call(message, "machine") && message.machine !== "")
        writer.uint32(58).string(message.machine);
    return writer;
}

export function decodeHello(reader, length, _end, _depth, _target) {
    if (!(reader instanceof $Reader))
        reader = $Reader.create(reader);
    if (_depth === $undefined)
        _depth = 0;
    if (_depth > $Reader.recursionLimit)
        throw $Error("max depth exceeded");
    let end, message, value;
    if (length === $undefined)
        end = reader.len;
    else {
        end = reader.pos + length;
        if (end > reader.len)
            throw $RangeError("index out of range");
        length = reader.len;
        reader.len = end;
    }
    message = _target || new $root.smalti.client.v1.Hello();
    while (reader.pos < end) {
        let tag = reader.tag();
        if (tag === _end) {
            _end = $undefined;
            break;
        }
        let wireType = tag & 7;
        switch (tag >>>= 3) {
        case 1: {
                if (wireType !== 0)
                    break;
                if (value = reader.uint32())
                    message.minVersion = value;
                else
                    delete message.minVersion;
                continue;
            }
        case 2: {
                if (wireType !== 0)
                    break;
                if (value = reader.uint32())
                    message.maxVersion = value;
                else
                    delete message.maxVersion;
                continue;
            }
        case 3: {
                if (wireType !== 2)
                    break;
                if ((value = reader.stringVerify()).length)
                    message.password = value;
                else
                    delete message.password;
                continue;
            }
        case 4: {
                if (wireType !== 2)
                    break;
                if ((value = reader.stringVerify()).length)
                    message.ticket = value;
                else
                    delete message.ticket;
                continue;
            }
        case 5: {
                if (wireType !== 2)
                    break;
                if ((value = reader.stringVerify()).length)
                    message.cluster = value;
                else
                    delete message.cluster;
                continue;
            }
        case 6: {
                if (wireType !== 0)
                    break;
                if (typeof (value = $uint64(reader)) === "object" ? value.low || value.high : value !== 0)
                    message.seen = value;
                else
                    delete message.seen;
                continue;
            }
        case 7: {
                if (wireType !== 2)
                    break;
                if ((value = reader.stringVerify()).length)
                    message.machine = value;
                else
                    delete message.machine;
                continue;
            }
        }
        reader.skipType(wireType, _depth, tag);
    }
    if (length !== $undefined) {
        if (reader.pos !== end)
            throw $RangeError("index out of range");
        reader.len = length;
    }
    if (_end !== $undefined)
        throw $Error("missing end group");
    return message;
}

export function encodeWrite(message, writer, _depth) {
    if (!writer)
        writer = $Writer.create();
    if (_depth === $undefined)
        _depth = 0;
    if (_depth > $util.recursionLimit)
        throw $Error("max depth exceeded");
    if (message.sequence != null && $Object.hasOwnProperty.call(message, "sequence") && (typeof message.sequence === "object" ? message.sequence.low || message.sequence.high : message.sequence !== 0))
        writer.uint32(8).uint64(message.sequence);
    if (message.through != null && $Object.hasOwnProperty.call(message, "through") && (typeof message.through === "object" ? message.through.low || message.through.high : message.through !== 0))
        writer.uint32(16).uint64(message.through);
    if (message.first != null && $Object.hasOwnProperty.call(message, "first") && message.first !== false)
        writer.uint32(24).bool(message.first);
    if (message.command != null && $Object.hasOwnProperty.call(message, "command") && message.command.length)
        writer.uint32(34).bytes(message.command);
    if (message.fill != null && $Object.hasOwnProperty.call(message, "fill") && message.fill !== false)
        writer.uint32(40).bool(message.fill);
    if (message.given != null && $Object.hasOwnProperty.call(message, "given"))
        writer.uint32(50).bytes(message.given);
    if (message.sentAtIndex != null && $Object.hasOwnProperty.call(message, "sentAtIndex") && (typeof message.sentAtIndex === "object" ? message.sentAtIndex.low || message.sentAtIndex.high : message.sentAtIndex !== 0))
        writer.uint32(56).uint64(message.sentAtIndex);
    return writer;
}

export function decodeWrite(reader, length, _end, _depth, _target) {
    if (!(reader instanceof $Reader))
        reader = $Reader.create(reader);
    if (_depth === $undefined)
        _depth = 0;
    if (_depth > $Reader.recursionLimit)
        throw $Error("max depth exceeded");
    let end, message, value;
    if (length === $undefined)
        end = reader.len;
    else {
        end = reader.pos + length;
        if (end > reader.len)
            throw $RangeError("index out of range");
        length = reader.len;
        reader.len = end;
    }
    message = _target || new $root.smalti.client.v1.Write();
    while (reader.pos < end) {
        let tag = reader.tag();
        if (tag === _end) {
            _end = $undefined;
            break;
        }
        let wireType = tag & 7;
        switch (tag >>>= 3) {
        case 1: {
                if (wireType !== 0)
                    break;
                if (typeof (value = $uint64(reader)) === "object" ? value.low || value.high : value !== 0)
                    message.sequence = value;
                else
                    delete message.sequence;
                continue;
            }
        case 2: {
                if (wireType !== 0)
                    break;
                if (typeof (value = $uint64(reader)) === "object" ? value.low || value.high : value !== 0)
                    message.through = value;
                else
                    delete message.through;
                continue;
            }
        case 3: {
                if (wireType !== 0)
                    break;
                if (value = reader.bool())
                    message.first = value;
                else
                    delete message.first;
                continue;
            }
        case 4: {
                if (wireType !== 2)
                    break;
                if ((value = reader.bytes()).length)
                    message.command = value;
                else
                    delete message.command;
                continue;
            }
        case 5: {
                if (wireType !== 0)
                    break;
                if (value = reader.bool())
                    message.fill = value;
                else
                    delete message.fill;
                continue;
            }
        case 6: {
                if (wireType !== 2)
                    break;
                message.given = reader.bytes();
                message._given = "given";
                continue;
            }
        case 7: {
                if (wireType !== 0)
                    break;
                if (typeof (value = $uint64(reader)) === "object" ? value.low || value.high : value !== 0)
                    message.sentAtIndex = value;
                else
                    delete message.sentAtIndex;
                continue;
            }
        }
        reader.skipType(wireType, _depth, tag);
    }
    if (length !== $undefined) {
        if (reader.pos !== end)
            throw $RangeError("index out of range");
        reader.len = length;
    }
    if (_end !== $undefined)
        throw $Error("missing end group");
    return message;
}

export function encodeRead(message, writer, _depth) {
    if (!writer)
        writer = $Writer.create();
    if (_depth === $undefined)
        _depth = 0;
    if (_depth > $util.recursionLimit)
        throw $Error("max depth exceeded");
    if (message.query != null && $Object.hasOwnProperty.call(message, "query") && message.query.length)
        writer.uint32(10).bytes(message.query);
    if (message.weak != null && $Object.hasOwnProperty.call(message, "weak") && message.weak !== false)
        writer.uint32(16).bool(message.weak);
    if (message.maxAgeMs != null && $Object.hasOwnProperty.call(message, "maxAgeMs"))
        writer.uint32(25).double(message.maxAgeMs);
    if (message.conditions != null && $Object.hasOwnProperty.call(message, "conditions") && message.conditions !== false)
        writer.uint32(32).bool(message.conditions);
    if (message.paged != null && $Object.hasOwnProperty.call(message, "paged") && message.paged !== false)
        writer.uint32(40).bool(message.paged);
    if (message.given != null && $Object.hasOwnProperty.call(message, "given"))
        writer.uint32(50).bytes(message.given);
    return writer;
}

export function decodeRead(reader, length, _end, _depth, _target) {
    if (!(reader instanceof $Reader))
        reader = $Reader.create(reader);
    if (_depth === $undefined)
        _depth = 0;
    if (_depth > $Reader.recursionLimit)
        throw $Error("max depth exceeded");
    let end, message, value;
    if (length === $undefined)
        end = reader.len;
    else {
        end = reader.pos + length;
        if (end > reader.len)
            throw $RangeError("index out of range");
        length = reader.len;
        reader.len = end;
    }
    message = _target || new $root.smalti.client.v1.Read();
    while (reader.pos < end) {
        let tag = reader.tag();
        if (tag === _end) {
            _end = $undefined;
            break;
        }
        let wireType = tag & 7;
        switch (tag >>>= 3) {
        case 1: {
                if (wireType !== 2)
                    break;
                if ((value = reader.bytes()).length)
                    message.query = value;
                else
                    delete message.query;
                continue;
            }
        case 2: {
                if (wireType !== 0)
                    break;
                if (value = reader.bool())
                    message.weak = value;
                else
                    delete message.weak;
                continue;
            }
        case 3: {
                if (wireType !== 1)
                    break;
                message.maxAgeMs = reader.double();
                message._maxAgeMs = "maxAgeMs";
                continue;
            }
        case 4: {
                if (wireType !== 0)
                    break;
                if (value = reader.bool())
                    message.conditions = value;
                else
                    delete message.conditions;
                continue;
            }
        case 5: {
                if (wireType !== 0)
                    break;
                if (value = reader.bool())
                    message.paged = value;
                else
                    delete message.paged;
                continue;
            }
        case 6: {
                if (wireType !== 2)
                    break;
                message.given = reader.bytes();
                message._given = "given";
                continue;
            }
        }
        reader.skipType(wireType, _depth, tag);
    }
    if (length !== $undefined) {
        if (reader.pos !== end)
            throw $RangeError("index out of range");
        reader.len = length;
    }
    if (_end !== $undefined)
        throw $Error("missing end group");
    return message;
}

export function encodePublish(message, writer, _depth) {
    if (!writer)
        writer = $Writer.create();
    if (_depth === $undefined)
        _depth = 0;
    if (_depth > $util.recursionLimit)
        throw $Error("max depth exceeded");
    if (message.topic != null && $Object.hasOwnProperty.call(message, "topic") && message.topic.length)
        writer.uint32(10).bytes(message.topic);
    if (message.payload != null && $Object.hasOwnProperty.call(message, "payload") && message.payload.length)
        writer.uint32(18).bytes(message.payload);
    return writer;
}

export function decodePublish(reader, length, _end, _depth, _target) {
    if (!(reader instanceof $Reader))
        reader = $Reader.create(reader);
    if (_depth === $undefined)
        _depth = 0;
    if (_depth > $Reader.recursionLimit)
        throw $Error("max depth exceeded");
    let end, message, value;
    if (length === $undefined)
        end = reader.len;
    else {
        end = reader.pos + length;
        if (end > reader.len)
            throw $RangeError("index out of range");
        length = reader.len;
        reader.len = end;
    }
    message = _target || new $root.smalti.client.v1.Publish();
    while (reader.pos < end) {
        let tag = reader.tag();
        if (tag === _end) {
            _end = $undefined;
            break;
        }
        let wireType = tag & 7;
        switch (tag >>>= 3) {
        case 1: {
                if (wireType !== 2)
                    break;
                if ((value = reader.bytes()).length)
                    message.topic = value;
                else
                    delete message.topic;
                continue;
            }
        case 2: {
                if (wireType !== 2)
                    break;
                if ((value = reader.bytes()).length)
                    message.payload = value;
                else
                    delete message.payload;
                continue;
            }
        }
        reader.skipType(wireType, _depth, tag);
    }
    if (length !== $undefined) {
        if (reader.pos !== end)
            throw $RangeError("index out of range");
        reader.len = length;
    }
    if (_end !== $undefined)
        throw $Error("missing end group");
    return message;
}

export function encodeFollow(message, writer, _depth) {
    if (!writer)
        writer = $Writer.create();
    if (_depth === $undefined)
        _depth = 0;
    if (_depth > $util.recursionLimit)
        throw $Error("max depth exceeded");
    if (message.subject != null && $Object.hasOwnProperty.call(message, "subject") && message.subject.length)
        writer.uint32(10).bytes(message.subject);
    if (message.merges != null && $Object.hasOwnProperty.call(message, "merges") && message.merges !== false)
        writer.uint32(16).bool(message.merges);
    if (message.contentOnly != null && $Object.hasOwnProperty.call(message, "contentOnly") && message.contentOnly !== false)
        writer.uint32(24).bool(message.contentOnly);
    if (message.index != null && $Object.hasOwnProperty.call(message, "index"))
        writer.uint32(32).uint64(message.index);
    if (message.ordinal != null && $Object.hasOwnProperty.call(message, "ordinal"))
        writer.uint32(40).uint64(message.ordinal);
    if (message.credit != null && $Object.hasOwnProperty.call(message, "credit") && message.credit !== 0)
        writer.uint32(48).uint32(message.credit);
    return writer;
}

export function decodeFollow(reader, length, _end, _depth, _target) {
    if (!(reader instanceof $Reader))
        reader = $Reader.create(reader);
    if (_depth === $undefined)
        _depth = 0;
    if (_depth > $Reader.recursionLimit)
        throw $Error("max depth exceeded");
    let end, message, value;
    if (length === $undefined)
        end = reader.len;
    else {
        end = reader.pos + length;
        if (end > reader.len)
            throw $RangeError("index out of range");
        length = reader.len;
        reader.len = end;
    }
    message = _target || new $root.smalti.client.v1.Follow();
    while (reader.pos < end) {
        let tag = reader.tag();
        if (tag === _end) {
            _end = $undefined;
            break;
        }
        let wireType = tag & 7;
        switch (tag >>>= 3) {
        case 1: {
                if (wireType !== 2)
                    break;
                if ((value = reader.bytes()).length)
                    message.subject = value;
                else
                    delete message.subject;
                continue;
            }
        case 2: {
                if (wireType !== 0)
                    break;
                if (value = reader.bool())
                    message.merges = value;
                else
                    delete message.merges;
                continue;
            }
        case 3: {
                if (wireType !== 0)
                    break;
                if (value = reader.bool())
                    message.contentOnly = value;
                else
                    delete message.contentOnly;
                continue;
            }
        case 4: {
                if (wireType !== 0)
                    break;
                message.index = $uint64(reader);
                message._index = "index";
                continue;
            }
        case 5: {
                if (wireType !== 0)
                    break;
                message.ordinal = $uint64(reader);
                message._ordinal = "ordinal";
                continue;
            }
        case 6: {
                if (wireType !== 0)
                    break;
                if (value = reader.uint32())
                    message.credit = value;
                else
                    delete message.credit;
                continue;
            }
        }
        reader.skipType(wireType, _depth, tag);
    }
    if (length !== $undefined) {
        if (reader.pos !== end)
            throw $RangeError("index out of range");
        reader.len = length;
    }
    if (_end !== $undefined)
        throw $Error("missing end group");
    return message;
}

export function encodeNodeFrame(message, writer, _depth) {
    if (!writer)
        writer = $Writer.create();
    if (_depth === $undefined)
        _depth = 0;
    if (_depth > $util.recursionLimit)
        throw $Error("max depth exceeded");
    if (message.replies != null && message.replies.length)
        for (let i = 0; i < message.replies.length; ++i)
            encodeReply(message.replies[i], writer.uint32(10).fork(), _depth + 1).ldelim();
    if (message.applied != null && $Object.hasOwnProperty.call(message, "applied") && (typeof message.applied === "object" ? message.applied.low || message.applied.high : message.applied !== 0))
        writer.uint32(16).uint64(message.applied);
    if (message.time != null && $Object.hasOwnProperty.call(message, "time") && !$Object.is(message.time, 0))
        writer.uint32(25).double(message.time);
    if (message.online != null && $Object.hasOwnProperty.call(message, "online") && message.online !== false)
        writer.uint32(32).bool(message.online);
    if (message.caughtUp != null && message.caughtUp.length)
        writer.uint32(42).uint64s(message.caughtUp);
    if (message.leadMs != null && $Object.hasOwnProperty.call(message, "leadMs") && (typeof message.leadMs === "object" ? message.leadMs.low || message.leadMs.high : message.leadMs !== 0))
        writer.uint32(48).uint64(message.leadMs);
    if (message.machineVersion != null && $Object.hasOwnProperty.call(message, "machineVersion") && message.machineVersion !== 0)
        writer.uint32(56).uint32(message.machineVersion);
    if (message.diverged != null && $Object.hasOwnProperty.call(message, "diverged") && message.diverged !== false)
        writer.uint32(64).bool(message.diverged);
    if (message.stalled != null && $Object.hasOwnProperty.call(message, "stalled") && message.stalled !== false)
        writer.uint32(72).bool(message.stalled);
    return writer;
}

export function decodeNodeFrame(reader, length, _end, _depth, _target) {
    if (!(reader instanceof $Reader))
        reader = $Reader.create(reader);
    if (_depth === $undefined)
        _depth = 0;
    if (_depth > $Reader.recursionLimit)
        throw $Error("max depth exceeded");
    let end, message, value;
    if (length === $undefined)
        end = reader.len;
    else {
        end = reader.pos + length;
        if (end > reader.len)
            throw $RangeError("index out of range");
        length = reader.len;
        reader.len = end;
    }
    message = _target || new $root.smalti.client.v1.NodeFrame();
    while (reader.pos < end) {
        let tag = reader.tag();
        if (tag === _end) {
            _end = $undefined;
            break;
        }
        let wireType = tag & 7;
        switch (tag >>>= 3) {
        case 1: {
                if (wireType !== 2)
                    break;
                if (!(message.replies && message.replies.length))
                    message.replies = [];
                message.replies.push(decodeReply(reader, reader.size(), $undefined, _depth + 1));
                continue;
            }
        case 2: {
                if (wireType !== 0)
                    break;
                if (typeof (value = $uint64(reader)) === "object" ? value.low || value.high : value !== 0)
                    message.applied = value;
                else
                    delete message.applied;
                continue;
            }
        case 3: {
                if (wireType !== 1)
                    break;
                if (!$Object.is(value = reader.double(), 0))
                    message.time = value;
                else
                    delete message.time;
                continue;
            }
        case 4: {
                if (wireType !== 0)
                    break;
                if (value = reader.bool())
                    message.online = value;
                else
                    delete message.online;
                continue;
            }
        case 5: {
                if (wireType === 2) {
                    if (!(message.caughtUp && message.caughtUp.length))
                        message.caughtUp = [];
                    $uint64s(reader, message.caughtUp);
                    continue;
                }
                if (wireType !== 0)
                    break;
                if (!(message.caughtUp && message.caughtUp.length))
                    message.caughtUp = [];
                message.caughtUp.push($uint64(reader));
                continue;
            }
        case 6: {
                if (wireType !== 0)
                    break;
                if (typeof (value = $uint64(reader)) === "object" ? value.low || value.high : value !== 0)
                    message.leadMs = value;
                else
                    delete message.leadMs;
                continue;
            }
        case 7: {
                if (wireType !== 0)
                    break;
                if (value = reader.uint32())
                    message.machineVersion = value;
                else
                    delete message.machineVersion;
                continue;
            }
        case 8: {
                if (wireType !== 0)
                    break;
                if (value = reader.bool())
                    message.diverged = value;
                else
                    delete message.diverged;
                continue;
            }
        case 9: {
                if (wireType !== 0)
                    break;
                if (value = reader.bool())
                    message.stalled = value;
                else
                    delete message.stalled;
                continue;
            }
        }
        reader.skipType(wireType, _depth, tag);
    }
    if (length !== $undefined) {
        if (reader.pos !== end)
            throw $RangeError("index out of range");
        reader.len = length;
    }
    if (_end !== $undefined)
        throw $Error("missing end group");
    return message;
}

export function encodeReply(message, writer, _depth) {
    if (!writer)
        writer = $Writer.create();
    if (_depth === $undefined)
        _depth = 0;
    if (_depth > $util.recursionLimit)
        throw $Error("max depth exceeded");
    if (message.id != null && $Object.hasOwnProperty.call(message, "id") && (typeof message.id === "object" ? message.id.low || message.id.high : message.id !== 0))
        writer.uint32(8).uint64(message.id);
    if (message.answer != null && $Object.hasOwnProperty.call(message, "answer"))
        encodeAnswer(message.answer, writer.uint32(18).fork(), _depth + 1).ldelim();
    if (message.failure != null && $Object.hasOwnProperty.call(message, "failure"))
        encodeFailure(message.failure, writer.uint32(26).fork(), _depth + 1).ldelim();
    if (message.welcome != null && $Object.hasOwnProperty.call(message, "welcome"))
        encodeWelcome(message.welcome, writer.uint32(34).fork(), _depth + 1).ldelim();
    if (message.change != null && $Object.hasOwnProperty.call(message, "change"))
        encodeChange(message.change, writer.uint32(42).fork(), _depth + 1).ldelim();
    if (message.content != null && $Object.hasOwnProperty.call(message, "content"))
        encodeAnswer(message.content, writer.uint32(50).fork(), _depth + 1).ldelim();
    if (message.closing != null && $Object.hasOwnProperty.call(message, "closing"))
        encodeFailure(message.closing, writer.uint32(58).fork(), _depth + 1).ldelim();
    if (message.message != null && $Object.hasOwnProperty.call(message, "message"))
        writer.uint32(66).bytes(message.message);
    if (message.lagged != null && $Object.hasOwnProperty.call(message, "lagged"))
        writer.uint32(72).bool(message.lagged);
    if (message.origin != null && $Object.hasOwnProperty.call(message, "origin") && (typeof message.origin === "object" ? message.origin.low || message.origin.high : message.origin !== 0))
        writer.uint32(80).uint64(message.origin);
    if (message.number != null && $Object.hasOwnProperty.call(message, "number") && (typeof message.number === "object" ? message.number.low || message.number.high : message.number !== 0))
        writer.uint32(88).uint64(message.number);
    return writer;
}

export function decodeReply(reader, length, _end, _depth, _target) {
    if (!(reader instanceof $Reader))
        reader = $Reader.create(reader);
    if (_depth === $undefined)
        _depth = 0;
    if (_depth > $Reader.recursionLimit)
        throw $Error("max depth exceeded");
    let end, message, value;
    if (length === $undefined)
        end = reader.len;
    else {
        end = reader.pos + length;
        if (end > reader.len)
            throw $RangeError("index out of range");
        length = reader.len;
        reader.len = end;
    }
    message = _target || new $root.smalti.client.v1.Reply();
    while (reader.pos < end) {
        let tag = reader.tag();
        if (tag === _end) {
            _end = $undefined;
            break;
        }
        let wireType = tag & 7;
        switch (tag >>>= 3) {
        case 1: {
                if (wireType !== 0)
                    break;
                if (typeof (value = $uint64(reader)) === "object" ? value.low || value.high : value !== 0)
                    message.id = value;
                else
                    delete message.id;
                continue;
            }
        case 2: {
                if (wireType !== 2)
                    break;
                message.answer = decodeAnswer(reader, reader.size(), $undefined, _depth + 1, message.answer);
                message.body = "answer";
                continue;
            }
        case 3: {
                if (wireType !== 2)
                    break;
                message.failure = decodeFailure(reader, reader.size(), $undefined, _depth + 1, message.failure);
                message.body = "failure";
                continue;
            }
        case 4: {
                if (wireType !== 2)
                    break;
                message.welcome = decodeWelcome(reader, reader.size(), $undefined, _depth + 1, message.welcome);
                message.body = "welcome";
                continue;
            }
        case 5: {
                if (wireType !== 2)
                    break;
                message.change = decodeChange(reader, reader.size(), $undefined, _depth + 1, message.change);
                message.body = "change";
                continue;
            }
        case 6: {
                if (wireType !== 2)
                    break;
                message.content = decodeAnswer(reader, reader.size(), $undefined, _depth + 1, message.content);
                message.body = "content";
                continue;
            }
        case 7: {
                if (wireType !== 2)
                    break;
                message.closing = decodeFailure(reader, reader.size(), $undefined, _depth + 1, message.closing);
                message.body = "closing";
                continue;
            }
        case 8: {
                if (wireType !== 2)
                    break;
                message.message = reader.bytes();
                message.body = "message";
                continue;
            }
        case 9: {
                if (wireType !== 0)
                    break;
                message.lagged = reader.bool();
                message.body = "lagged";
                continue;
            }
        case 10: {
                if (wireType !== 0)
                    break;
                if (typeof (value = $uint64(reader)) === "object" ? value.low || value.high : value !== 0)
                    message.origin = value;
                else
                    delete message.origin;
                continue;
            }
        case 11: {
                if (wireType !== 0)
                    break;
                if (typeof (value = $uint64(reader)) === "object" ? value.low || value.high : value !== 0)
                    message.number = value;
                else
                    delete message.number;
                continue;
            }
        }
        reader.skipType(wireType, _depth, tag);
    }
    if (length !== $undefined) {
        if (reader.pos !== end)
            throw $RangeError("index out of range");
        reader.len = length;
    }
    if (_end !== $undefined)
        throw $Error("missing end group");
    return message;
}

export function encodeWelcome(message, writer, _depth) {
    if (!writer)
        writer = $Writer.create();
    if (_depth === $undefined)
        _depth = 0;
    if (_depth > $util.recursionLimit)
        throw $Error("max depth exceeded");
    if (message.version != null && $Object.hasOwnProperty.call(message, "version") && message.version !== 0)
        writer.uint32(8).uint32(message.version);
    if (message.cluster != null && $Object.hasOwnProperty.call(message, "cluster") && message.cluster !== "")
        writer.uint32(18).string(message.cluster);
    if (message.maxCommandBytes != null && $Object.hasOwnProperty.call(message, "maxCommandBytes") && message.maxCommandBytes !== 0)
        writer.uint32(24).uint32(message.maxCommandBytes);
    if (message.expiresInMs != null && $Object.hasOwnProperty.call(message, "expiresInMs") && !$Object.is(message.expiresInMs, 0))
        writer.uint32(33).double(message.expiresInMs);
    if (message.principal != null && $Object.hasOwnProperty.call(message, "principal") && message.principal !== "")
        writer.uint32(42).string(message.principal);
    return writer;
}

export function decodeWelcome(reader, length, _end, _depth, _target) {
    if (!(reader instanceof $Reader))
        reader = $Reader.create(reader);
    if (_depth === $undefined)
        _depth = 0;
    if (_depth > $Reader.recursionLimit)
        throw $Error("max depth exceeded");
    let end, message, value;
    if (length === $undefined)
        end = reader.len;
    else {
        end = reader.pos + length;
        if (end > reader.len)
            throw $RangeError("index out of range");
        length = reader.len;
        reader.len = end;
    }
    message = _target || new $root.smalti.client.v1.Welcome();
    while (reader.pos < end) {
        let tag = reader.tag();
        if (tag === _end) {
            _end = $undefined;
            break;
        }
        let wireType = tag & 7;
        switch (tag >>>= 3) {
        case 1: {
                if (wireType !== 0)
                    break;
                if (value = reader.uint32())
                    message.version = value;
                else
                    delete message.version;
                continue;
            }
        case 2: {
                if (wireType !== 2)
                    break;
                if ((value = reader.stringVerify()).length)
                    message.cluster = value;
                else
                    delete message.cluster;
                continue;
            }
        case 3: {
                if (wireType !== 0)
                    break;
                if (value = reader.uint32())
                    message.maxCommandBytes = value;
                else
                    delete message.maxCommandBytes;
                continue;
            }
        case 4: {
                if (wireType !== 1)
                    break;
                if (!$Object.is(value = reader.double(), 0))
                    message.expiresInMs = value;
                else
                    delete message.expiresInMs;
                continue;
            }
        case 5: {
                if (wireType !== 2)
                    break;
                if ((value = reader.stringVerify()).length)
                    message.principal = value;
                else
                    delete message.principal;
                continue;
            }
        }
        reader.skipType(wireType, _depth, tag);
    }
    if (length !== $undefined) {
        if (reader.pos !== end)
            throw $RangeError("index out of range");
        reader.len = length;
    }
    if (_end !== $undefined)
        throw $Error("missing end group");
    return message;
}

export function encodeAnswer(message, writer, _depth) {
    if (!writer)
        writer = $Writer.create();
    if (_depth === $undefined)
        _depth = 0;
    if (_depth > $util.recursionLimit)
        throw $Error("max depth exceeded");
    if (message.results != null && message.results.length)
        for (let i = 0; i < message.results.length; ++i)
            writer.uint32(10).bytes(message.results[i]);
    if (message.index != null && $Object.hasOwnProperty.call(message, "index") && (typeof message.index === "object" ? message.index.low || message.index.high : message.index !== 0))
        writer.uint32(16).uint64(message.index);
    if (message.term != null && $Object.hasOwnProperty.call(message, "term") && (typeof message.term === "object" ? message.term.low || message.term.high : message.term !== 0))
        writer.uint32(24).uint64(message.term);
    if (message.conditions != null && $Object.hasOwnProperty.call(message, "conditions") && message.conditions.length)
        writer.uint32(34).bytes(message.conditions);
    if (message.more != null && $Object.hasOwnProperty.call(message, "more") && message.more !== false)
        writer.uint32(40).bool(message.more);
    if (message.receivers != null && $Object.hasOwnProperty.call(message, "receivers") && message.receivers !== 0)
        writer.uint32(48).uint32(message.receivers);
    return writer;
}

export function decodeAnswer(reader, length, _end, _depth, _target) {
    if (!(reader instanceof $Reader))
        reader = $Reader.create(reader);
    if (_depth === $undefined)
        _depth = 0;
    if (_depth > $Reader.recursionLimit)
        throw $Error("max depth exceeded");
    let end, message, value;
    if (length === $undefined)
        end = reader.len;
    else {
        end = reader.pos + length;
        if (end > reader.len)
            throw $RangeError("index out of range");
        length = reader.len;
        reader.len = end;
    }
    message = _target || new $root.smalti.client.v1.Answer();
    while (reader.pos < end) {
        let tag = reader.tag();
        if (tag === _end) {
            _end = $undefined;
            break;
        }
        let wireType = tag & 7;
        switch (tag >>>= 3) {
        case 1: {
                if (wireType !== 2)
                    break;
                if (!(message.results && message.results.length))
                    message.results = [];
                message.results.push(reader.bytes());
                continue;
            }
        case 2: {
                if (wireType !== 0)
                    break;
                if (typeof (value = $uint64(reader)) === "object" ? value.low || value.high : value !== 0)
                    message.index = value;
                else
                    delete message.index;
                continue;
            }
        case 3: {
                if (wireType !== 0)
                    break;
                if (typeof (value = $uint64(reader)) === "object" ? value.low || value.high : value !== 0)
                    message.term = value;
                else
                    delete message.term;
                continue;
            }
        case 4: {
                if (wireType !== 2)
                    break;
                if ((value = reader.bytes()).length)
                    message.conditions = value;
                else
                    delete message.conditions;
                continue;
            }
        case 5: {
                if (wireType !== 0)
                    break;
                if (value = reader.bool())
                    message.more = value;
                else
                    delete message.more;
                continue;
            }
        case 6: {
                if (wireType !== 0)
                    break;
                if (value = reader.uint32())
                    message.receivers = value;
                else
                    delete message.receivers;
                continue;
            }
        }
        reader.skipType(wireType, _depth, tag);
    }
    if (length !== $undefined) {
        if (reader.pos !== end)
            throw $RangeError("index out of range");
        reader.len = length;
    }
    if (_end !== $undefined)
        throw $Error("missing end group");
    return message;
}

export function encodeFailure(message, writer, _depth) {
    if (!writer)
        writer = $Writer.create();
    if (_depth === $undefined)
        _depth = 0;
    if (_depth > $util.recursionLimit)
        throw $Error("max depth exceeded");
    if (message.code != null && $Object.hasOwnProperty.call(message, "code") && message.code !== "")
        writer.uint32(10).string(message.code);
    if (message.message != null && $Object.hasOwnProperty.call(message, "message") && message.message !== "")
        writer.uint32(18).string(message.message);
    if (message.outcome != null && $Object.hasOwnProperty.call(message, "outcome") && message.outcome !== "")
        writer.uint32(26).string(message.outcome);
    if (message.retryable != null && $Object.hasOwnProperty.call(message, "retryable") && message.retryable !== false)
        writer.uint32(32).bool(message.retryable);
    if (message.details != null && $Object.hasOwnProperty.call(message, "details") && message.details !== "")
        writer.uint32(42).string(message.details);
    if (message.reason != null && $Object.hasOwnProperty.call(message, "reason"))
        writer.uint32(50).string(message.reason);
    if (message.isOpen != null && $Object.hasOwnProperty.call(message, "isOpen") && message.isOpen !== false)
        writer.uint32(56).bool(message.isOpen);
    return writer;
}

export function decodeFailure(reader, length, _end, _depth, _target) {
    if (!(reader instanceof $Reader))
        reader = $Reader.create(reader);
    if (_depth === $undefined)
        _depth = 0;
    if (_depth > $Reader.recursionLimit)
        throw $Error("max depth exceeded");
    let end, message, value;
    if (length === $undefined)
        end = reader.len;
    else {
        end = reader.pos + length;
        if (end > reader.len)
            throw $RangeError("index out of range");
        length = reader.len;
        reader.len = end;
    }
    message = _target || new $root.smalti.client.v1.Failure();
    while (reader.pos < end) {
        let tag = reader.tag();
        if (tag === _end) {
            _end = $undefined;
            break;
        }
        let wireType = tag & 7;
        switch (tag >>>= 3) {
        case 1: {
                if (wireType !== 2)
                    break;
                if ((value = reader.stringVerify()).length)
                    message.code = value;
                else
                    delete message.code;
                continue;
            }
        case 2: {
                if (wireType !== 2)
                    break;
                if ((value = reader.stringVerify()).length)
                    message.message = value;
                else
                    delete message.message;
                continue;
            }
        case 3: {
                if (wireType !== 2)
                    break;
                if ((value = reader.stringVerify()).length)
                    message.outcome = value;
                else
                    delete message.outcome;
                continue;
            }
        case 4: {
                if (wireType !== 0)
                    break;
                if (value = reader.bool())
                    message.retryable = value;
                else
                    delete message.retryable;
                continue;
            }
        case 5: {
                if (wireType !== 2)
                    break;
                if ((value = reader.stringVerify()).length)
                    message.details = value;
                else
                    delete message.details;
                continue;
            }
        case 6: {
                if (wireType !== 2)
                    break;
                message.reason = reader.stringVerify();
                message._reason = "reason";
                continue;
            }
        case 7: {
                if (wireType !== 0)
                    break;
                if (value = reader.bool())
                    message.isOpen = value;
                else
                    delete message.isOpen;
                continue;
            }
        }
        reader.skipType(wireType, _depth, tag);
    }
    if (length !== $undefined) {
        if (reader.pos !== end)
            throw $RangeError("index out of range");
        reader.len = length;
    }
    if (_end !== $undefined)
        throw $Error("missing end group");
    return message;
}

export function encodeChange(message, writer, _depth) {
    if (!writer)
        writer = $Writer.create();
    if (_depth === $undefined)
        _depth = 0;
    if (_depth > $util.recursionLimit)
        throw $Error("max depth exceeded");
    if (message.index != null && $Object.hasOwnProperty.call(message, "index") && (typeof message.index === "object" ? message.index.low || message.index.high : message.index !== 0))
        writer.uint32(8).uint64(message.index);
    if (message.ordinal != null && $Object.hasOwnProperty.call(message, "ordinal") && (typeof message.ordinal === "object" ? message.ordinal.low || message.ordinal.high : message.ordinal !== 0))
        writer.uint32(16).uint64(message.ordinal);
    if (message.member != null && $Object.hasOwnProperty.call(message, "member"))
        writer.uint32(26).bytes(message.member);
    if (message.value != null && $Object.hasOwnProperty.call(message, "value"))
        writer.uint32(34).bytes(message.value);
    return writer;
}

export function decodeChange(reader, length, _end, _depth, _target) {
    if (!(reader instanceof $Reader))
        reader = $Reader.create(reader);
    if (_depth === $undefined)
        _depth = 0;
    if (_depth > $Reader.recursionLimit)
        throw $Error("max depth exceeded");
    let end, message, value;
    if (length === $undefined)
        end = reader.len;
    else {
        end = reader.pos + length;
        if (end > reader.len)
            throw $RangeError("index out of range");
        length = reader.len;
        reader.len = end;
    }
    message = _target || new $root.smalti.client.v1.Change();
    while (reader.pos < end) {
        let tag = reader.tag();
        if (tag === _end) {
            _end = $undefined;
            break;
        }
        let wireType = tag & 7;
        switch (tag >>>= 3) {
        case 1: {
                if (wireType !== 0)
                    break;
                if (typeof (value = $uint64(reader)) === "object" ? value.low || value.high : value !== 0)
                    message.index = value;
                else
                    delete message.index;
                continue;
            }
        case 2: {
                if (wireType !== 0)
                    break;
                if (typeof (value = $uint64(reader)) === "object" ? value.low || value.high : value !== 0)
                    message.ordinal = value;
                else
                    delete message.ordinal;
                continue;
            }
        case 3: {
                if (wireType !== 2)
                    break;
                message.member = reader.bytes();
                message._member = "member";
                continue;
            }
        case 4: {
                if (wireType !== 2)
                    break;
                message.value = reader.bytes();
                message._value = "value";
                continue;
            }
        }
        reader.skipType(wireType, _depth, tag);
    }
    if (length !== $undefined) {
        if (reader.pos !== end)
            throw $RangeError("index out of range");
        reader.len = length;
    }
    if (_end !== $undefined)
        throw $Error("missing end group");
    return message;
}
