// Original file: thaw/v1/session.proto


export interface StateReceived {
}

export interface StateReceived__Output {
}
